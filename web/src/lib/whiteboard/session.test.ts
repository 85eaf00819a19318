import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { base64url, fromBase64 } from '../account/bytes';
import { Failure } from '../api';
import type { ChannelListener, Incoming, Outgoing } from './channel';
import type { CopyOptions } from './localcopy';
import { Replica } from './replica';
import { BoardSession } from './session';
import { mergeTexts } from './textedit';

const note = { kind: 'note', box: [0, 0, 10, 10], color: 0, text: 'plan' };
const wrapEntry = (entry: Outgoing): Incoming => ({ ...entry, sender: '', open: async () => entry.content });
const settle = () => vi.advanceTimersByTimeAsync(10_000);

function seedRandom(seed: number): (count: number) => number {
  let state = seed;
  return (count) => (state = state * 48271 % 0x7fffffff) % count;
}

class Server {
  log = 'first';
  entries: (Outgoing & { position: number })[] = [];
  capacity = Infinity;
  losesRequest = (): boolean => false;
  private position = 0;
  private readonly listeners = new Set<ChannelListener>();

  connect(copy?: CopyOptions): BoardSession {
    return new BoardSession({
      pollIntervalMs: 1000,
      read: async ({ log, position }) => ({
        log: this.log, position: this.position, more: false, entries: this.entries.filter((entry) => log !== this.log || entry.position > position).map(wrapEntry),
      }),
      write: async (entries) => this.storeEntries(entries),
      subscribe: (listener) => {
        this.listeners.add(listener);
        return () => this.listeners.delete(listener);
      },
    }, copy);
  }

  storeEntries(entries: readonly Outgoing[]): void {
    if (this.losesRequest()) throw new Failure('network');
    const kept = this.entries.filter((old) => !entries.some(({ id, replaces }) => id === old.id || replaces.includes(old.id)));
    const next = [...kept, ...entries.map((entry) => ({ ...entry, position: ++this.position }))];
    if (next.filter(({ content }) => content['text']).length > this.capacity) throw new Failure('too_large');
    this.entries = next;
    for (const listener of this.listeners) if (!this.losesRequest()) listener.receiveEntries(entries.map(wrapEntry), false);
    if (this.losesRequest()) throw new Failure('network');
  }
}

function createCopy(stored: Map<string, string>, keepsSent: boolean): CopyOptions {
  const write = async (name: string, text: string) => void (text ? stored.set(name, text) : stored.delete(name));
  return { keepsSent, prefix: 'board/', records: { write, listNames: async () => [...stored.keys()], read: async (name) => stored.get(name) ?? '' } };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([1, 2, 3, 4, 5])('replicas converge despite lost requests, replies, events and servers (seed %i)', async (seed) => {
  const [server, random] = [new Server(), seedRandom(seed)];
  const clients = [server.connect(), server.connect(), server.connect()];
  server.losesRequest = () => random(4) === 0;
  for (let i = 0; i < 300; i++) {
    const { history, replica } = clients[random(3)]!;
    const { id = '', text = '' } = replica.elements[random(replica.elements.length || 1)] ?? {};
    const change = ([[`e${i}`, note], [`e${i}`, note], [id, null], [id, { color: random(6) }], [id, { text: `${text}${i}` }]] as const)[random(6)];
    if (change) history.applyChanges([change]);
    else history.undo();
    if (random(60) === 0) Object.assign(server, { log: `log ${i}`, entries: [] });
    await vi.advanceTimersByTimeAsync(random(80));
  }
  server.losesRequest = () => false;
  await settle();
  const late = server.connect();
  await settle();
  expect(late.replica.elements.length).toBeGreaterThan(20);
  for (const { replica, isSaved, unreadable } of clients) expect([replica.elements, isSaved, unreadable.size]).toEqual([late.replica.elements, true, 0]);
});

test('concurrent edits merge, undo spares those of others, and a deletion leaves no content', async () => {
  const server = new Server();
  const [ann, ben] = [server.connect(), server.connect()];
  ann.history.applyChanges([['n', note]]);
  await settle();
  ann.history.applyChanges([['n', { text: 'our plan', color: 1 }]]);
  ben.history.applyChanges([['n', { text: 'plan B' }]]);
  await settle();
  ann.history.undo();
  await settle();
  expect(ben.replica.elements).toMatchObject([{ text: 'our plan B', color: 0 }]);
  ben.history.applyChanges([['n', null]]);
  await settle();
  expect(server.entries.map(({ content }) => new TextDecoder().decode(fromBase64(String(content['state']))).includes('plan'))).toEqual([false]);
  ben.history.undo();
  await settle();
  expect(ann.replica.elements).toMatchObject([{ text: 'our plan B' }]);
});

test('a refused change is reported, kept, and saved once there is room', async () => {
  const server = Object.assign(new Server(), { capacity: 1 });
  const ann = server.connect();
  for (const id of ['first', 'second']) {
    ann.history.applyChanges([[id, note]]);
    await settle();
  }
  expect([ann.problem, ann.isSaved]).toEqual(['too_large', false]);
  ann.history.applyChanges([['first', null]]);
  await settle();
  expect([ann.problem, ann.isSaved, server.entries.at(-1)?.element]).toEqual(['', true, 'second']);
});

test('an entry that misstates its text, element or version is counted, and never replaced', async () => {
  const [server, forger] = [new Server(), new Replica(() => {})];
  const ann = server.connect();
  forger.writeFields('n', note);
  server.storeEntries([{ text: '' }, { element: 'other' }, { version: 2 }].map((change, i) => ({ id: `${i}`, element: 'n', replaces: [], content: { ...forger.encodeContent('n'), ...change } })));
  await settle();
  expect([ann.replica.elements, [...ann.unreadable]]).toEqual([[], ['n']]);
  ann.history.applyChanges([['n', note]]);
  await settle();
  expect(server.entries).toHaveLength(4);
});

test('a mutated state is refused without effect, or leaves an element that can be deleted', () => {
  const [random, source] = [seedRandom(7), new Replica(() => {})];
  source.writeFields('n', note);
  const first = source.encodeContent('n');
  source.writeFields('n', { color: 2, text: 'a plan' });
  const second = source.encodeContent('n');
  for (let i = 0; i < 3000; i++) {
    const [replica, state] = [new Replica(() => {}), fromBase64(String(second['state']))];
    replica.mergeContent('n', first);
    for (let n = random(3); n >= 0; n--) state[random(state.length)] = random(2) ? random(10) : random(256);
    try {
      replica.mergeContent('n', { ...second, state: base64url(state) });
    } catch {
      expect(replica.encodeContent('n')).toEqual(first);
    }
    replica.writeFields('n', null);
    expect([replica.elements, replica.encodeContent('n')['text']]).toEqual([[], '']);
  }
});

test('merged texts keep both insertions and whole characters', () => {
  expect(mergeTexts('案', '案です', '新しい案')).toBe('新しい案です');
  expect(mergeTexts('😀', '😁', '😂')).toBe('😂😁');
  expect(mergeTexts('abc', 'abc', 'c')).toBe('c');
});

test('unsent changes and deletions survive a reload, and leave the storage once they are sent', async () => {
  const [server, stored] = [new Server(), new Map([['board/damaged', '{']])];
  const [ann, ben] = [server.connect(createCopy(stored, false)), server.connect()];
  ann.history.applyChanges([['a', note], ['b', note]]);
  await settle();
  expect(stored.size).toBe(1);
  server.losesRequest = () => true;
  ann.history.applyChanges([['a', { text: 'our plan' }], ['b', null], ['c', note]]);
  await settle();
  ann.close();
  server.losesRequest = () => false;
  ben.history.applyChanges([['a', { text: 'plan B' }]]);
  await settle();
  server.connect(createCopy(stored, false));
  await settle();
  expect([ben.replica.elements.map(({ text }) => text), server.entries.length, stored.size]).toEqual([['our plan B', 'plan'], 3, 1]);
});

test('a full copy replaces entries whose keys a reload has lost', async () => {
  const [server, copy] = [new Server(), createCopy(new Map(), true)];
  const ann = server.connect(copy);
  ann.history.applyChanges([['a', note]]);
  await settle();
  ann.close();
  server.entries = server.entries.map((entry) => ({ ...entry, content: {} }));
  server.connect(copy);
  await settle();
  expect(server.entries.map(({ content }) => content['text'])).toEqual(['plan']);
});

test('a stroke waits for no timer, and overtakes the data of an image', async () => {
  const server = new Server();
  const [ann, ben] = [server.connect(createCopy(new Map(), true)), server.connect()];
  await settle();
  ann.history.applyChanges([...['i.0', 'i.1'].map((id) => [id, { kind: 'part', data: new Uint8Array(30_000) }] as const), ['a', note]]);
  await vi.advanceTimersByTimeAsync(0);
  expect(ben.replica.elements).toHaveLength(1);
});
