import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Failure } from '../../../lib/api';
import type { Room } from '../../../lib/meeting/room';
import { initialState } from '../../../lib/meeting/state';
import type { State } from '../../../lib/meeting/state';
import { createStore } from '../../../lib/store';
import type { AttendanceOK, Attendee } from '../../../lib/wire';
import { AttendanceKeeper } from './keeper';
import { finalAttendance } from './offer';

const minute = 60_000;
const start = new Date(2027, 2, 1, 9, 0).getTime();
let [saved, page] = [new Blob(), new EventTarget()];

beforeEach(() => {
  vi.useFakeTimers({ now: start });
  const stored = new Map<string, string>();
  page = new EventTarget();
  vi.stubGlobal('sessionStorage', { getItem: (key: string) => stored.get(key), setItem: stored.set.bind(stored), removeItem: stored.delete.bind(stored) });
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
  vi.stubGlobal('document', { createElement: () => ({ click() {} }) });
  vi.spyOn(URL, 'createObjectURL').mockImplementation((file) => {
    saved = file as Blob;
    return 'blob:file';
  });
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const arrive = (name: string, more: Partial<Attendee> = {}): Attendee => ({ id: name, name, joinedAt: Date.now(), since: Date.now(), durationMs: 0, ...more });
const readRows = async (): Promise<string[]> => (await saved.text()).split('\r\n').slice(1, -1).map((row) => row.replaceAll('2027-03-01 ', ''));

/** The simulated server returns one attendee on each page. */
function openPage(attendees: Attendee[], fields: Partial<AttendanceOK> = {}) {
  const initial: State = { ...initialState('Ann', 'en'), screen: 'meeting', role: 'host', room: 'room', me: 'p1', link: 'open' };
  const store = createStore<State, Partial<State>>(initial, (state, change) => ({ ...state, ...change }));
  const ask = vi.fn(async (_: string, { after }: { after: number }): Promise<AttendanceOK> => ({
    type: 'attendance.ok', attendees: attendees.slice(after, after + 1), revision: Math.min(after + 1, attendees.length), more: after + 1 < attendees.length, meeting: 1, now: Date.now(), ...fields,
  }));
  const keeper = new AttendanceKeeper({ store, room: { ask: ask as unknown as Room['ask'] } });
  const change = (next: Partial<State>, waitMs = 0) => {
    store.dispatch(next);
    return vi.advanceTimersByTimeAsync(waitMs);
  };
  return { keeper, change, ask };
}

test('names stay text, in a file that Excel reads as UTF-8', async () => {
  const attendees = ['=HYPERLINK("x")', 'Sato, "Ken"', '佐藤 健', 'a;=1', 'two\nlines'].map((name) => arrive(name));
  await openPage([...attendees, arrive('Ann', { host: true, domain: 'example.org' })], { peakViewers: 12 }).keeper.download();
  expect([...new Uint8Array(await saved.arrayBuffer()).subarray(0, 3)]).toEqual([0xef, 0xbb, 0xbf]);
  expect(await readRows()).toEqual([
    `"'=HYPERLINK(""x"")",Participant,Guest,09:00:00,,0`, `a;'=1,Participant,Guest,09:00:00,,0`, 'Ann,Host,Signed in (example.org),09:00:00,,0',
    '"Sato, ""Ken""",Participant,Guest,09:00:00,,0', 'two lines,Participant,Guest,09:00:00,,0', '佐藤 健,Participant,Guest,09:00:00,,0', 'Viewers at the peak: 12,,,,,',
  ]);
});

test('the list can be saved after another host has ended the meeting', async () => {
  const attendees = [arrive('Ann')];
  const { change } = openPage(attendees);
  await change({}, 10 * minute);
  attendees.push(arrive('Ben'));
  await change({ people: [] }, 20 * minute);
  await change({ screen: 'over', over: 'ended', role: 'participant', link: 'joining' }, 5 * minute);
  finalAttendance.get()!();
  expect(await readRows()).toEqual(['Ann,Participant,Guest,09:00:00,09:30:00,30', 'Ben,Participant,Guest,09:10:00,09:30:00,20']);
});

test('a restart of the server loses nobody, and the outage is not counted', async () => {
  const attendees = [arrive('Ann'), arrive('Ben')];
  const { keeper, change } = openPage(attendees);
  await change({}, 10 * minute);
  await change({ link: 'rejoining' }, 2 * minute);
  attendees.splice(0, 2, arrive('Ann'));
  await change({ link: 'open', me: 'p2', people: [] }, 5 * minute);
  await keeper.download();
  expect(await readRows()).toEqual(['Ann,Participant,Guest,09:00:00,,15', 'Ben,Participant,Guest,09:00:00,09:10:00,10']);
});

test.each([[1, ['Ann', 'Ben']], [2, ['Ann']]])('a lone host reloads into meeting %i', async (meeting, names) => {
  await openPage([arrive('Ann'), arrive('Ben', { since: 0, leftAt: start })]).change({}, minute);
  page.dispatchEvent(new Event('pagehide'));
  await openPage([arrive('Ann')], { meeting }).keeper.download();
  expect((await readRows()).map((row) => row.split(',')[0])).toEqual(names);
});

test('nothing is kept without a meeting history, or for a host who was removed', async () => {
  for (const [fields, over] of [[{ presentOnly: true }, 'ended'], [{}, 'removed']] as const) {
    const { change } = openPage([arrive('Ann'), arrive('Ben')], fields);
    await change({}, minute);
    await change({ screen: 'over', over });
    expect(finalAttendance.get()).toBeNull();
  }
});

test('a crowd costs one request a second', async () => {
  const { change, ask } = openPage([arrive('Ann')]);
  for (let i = 0; i < 99; i++) await change({ people: [] }, 100);
  expect(ask).toHaveBeenCalledTimes(10);
});

test('the copy is saved if the server does not answer', async () => {
  const { keeper, change, ask } = openPage([arrive('Ann')]);
  await change({}, 10 * minute);
  ask.mockRejectedValue(new Failure('network'));
  await keeper.download();
  expect(await readRows()).toEqual(['Ann,Participant,Guest,09:00:00,,10']);
});
