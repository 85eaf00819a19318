import { expect, test } from 'vitest';
import { Reader } from '../account/bytes';
import { newGroupId, parseGroupId, sanitize, securityCode } from './format';
import type { SlotReport } from './frames';
import { FrameWatch } from './framewatch';
import { RosterWatch } from './rosterwatch';

const ann = { participant: 'ann', source: 'camera' } as const;
const ben = { participant: 'ben', source: 'camera' } as const;

function alarmsAfter(...reports: Partial<SlotReport>[]): string[] {
  const watch = new FrameWatch();
  const good: SlotReport = { mid: '1', origin: ann, decrypted: 30, plaintext: 0, forged: 0, replayed: 0, undecryptable: 0 };
  let checks = 0;
  return reports.flatMap((report) => {
    if (watch.needsSignalingCheck) checks++;
    return watch.observe([{ ...good, ...report }], () => [{ ...ann, connected: true }], checks).map((alarm) => alarm.kind);
  });
}

test('isolated bad frames and a rebound slot raise no alarm', () => {
  const noKey = { origin: null, decrypted: 0, undecryptable: 30 };
  expect(alarmsAfter({ forged: 2, replayed: 9 }, { origin: ben }, { origin: ben }, {}, { origin: ben }, noKey, noKey, noKey, {}, {}, { forged: 2 })).toEqual([]);
});

test('a pattern raises its alarm', () => {
  expect(alarmsAfter({ forged: 1 }, {}, { forged: 2 })).toEqual(['tampered']);
  expect(alarmsAfter({ replayed: 10 }, {})).toEqual(['replayed']);
  expect(alarmsAfter(...Array(6).fill({ origin: ben }))).toEqual(['swapped']);
  expect(alarmsAfter(...Array(6).fill({ origin: { ...ann, source: 'screen' } }))).toEqual(['swapped']);
  expect(alarmsAfter(...Array.from({ length: 6 }, (_, i) => ({ origin: { ...ben, participant: `p${i}` } })))).toEqual(['swapped']);
  expect(alarmsAfter(...Array(33).fill({ origin: null, decrypted: 0, undecryptable: 30 }))).toEqual(['undecryptable']);
});

test.each([{ origin: ben, decrypted: 30 }, { origin: null, undecryptable: 30 }])('reports like %o raise no alarm while signaling is late', (counts) => {
  const watch = new FrameWatch();
  const report: SlotReport = { mid: '1', decrypted: 0, plaintext: 0, forged: 0, replayed: 0, undecryptable: 0, ...counts };
  const observe = (checks: number) => watch.observe([report], () => [{ ...ann, connected: true }], checks);
  for (let i = 0; i < 100; i++) expect(observe(7)).toEqual([]);
  expect(watch.needsSignalingCheck).toBe(true);
  expect([8, 9, 10].map((checks) => observe(checks).length)).toEqual([0, 0, 1]);
  expect(watch.needsSignalingCheck).toBe(false);
});

/** Returns the second of the first alarm, or -1. The node answers no ping, and `play` gives the slot's sender and owner in each second. */
function findFirstAlarm(play: (second: number) => [sender: string | null, owner: string]): number {
  const watch = new FrameWatch();
  let [checks, checkEndsAt] = [0, Infinity];
  return Array.from({ length: 600 }).findIndex((_, second) => {
    if (second === checkEndsAt) [checks, checkEndsAt] = [checks + 1, Infinity];
    const [sender, owner] = play(second);
    const reports = sender ? [{ mid: '1', origin: { ...ann, participant: sender }, decrypted: 50, plaintext: 0, forged: 0, replayed: 0, undecryptable: 0 }] : [];
    const alarms = watch.observe(reports, () => [{ ...ann, participant: owner, connected: true }], checks, checks);
    if (watch.needsSignalingCheck && checkEndsAt === Infinity) checkEndsAt = second + 10;
    return alarms.length > 0;
  });
}

test('a node that answers no ping cannot hide a swap behind pauses, matching reports or rebinding', () => {
  expect(findFirstAlarm((second) => [second % 25 === 24 ? null : 'ben', 'ann'])).toBe(32);
  expect(findFirstAlarm((second) => [second % 2 ? 'ann' : 'ben', 'ann'])).toBe(34);
  expect(findFirstAlarm((second) => ['ben', `p${Math.floor(second / 15)}`])).toBe(32);
});

test('rare stalls of signaling, and mismatches before each change of the owner, do not add up', () => {
  expect(findFirstAlarm((second) => [`p${Math.floor((second + 12) / 100)}`, `p${Math.floor(second / 100)}`])).toBe(-1);
  expect(findFirstAlarm((second) => [Math.floor((second + 1) / 2) % 2 ? 'ann' : 'ben', Math.floor(second / 2) % 2 ? 'ann' : 'ben'])).toBe(-1);
});

test('a slot counts as dropped while frames arrive and none is usable', () => {
  const watch = new FrameWatch();
  const none: SlotReport = { mid: '1', origin: null, decrypted: 0, plaintext: 0, forged: 0, replayed: 0, undecryptable: 0 };
  const reports = [{ undecryptable: 9 }, { forged: 9 }, { undecryptable: 9, decrypted: 1 }, { undecryptable: 9 }, { undecryptable: 9 }, null];
  expect(reports.map((report) => {
    watch.observe(report ? [{ ...none, ...report }] : [], () => [{ ...ann, connected: true }], 0);
    return watch.listDroppedSlots().join();
  })).toEqual(['', '1', '', '', '1', '']);
});

test('a participant recovers when all its undecryptable sources decrypt again', () => {
  const watch = new FrameWatch();
  let checks = 0;
  const observe = (...decrypted: number[]) => {
    const reports = decrypted.map((n, i) => ({ mid: String(i), origin: null, decrypted: n, plaintext: 0, forged: 0, replayed: 0, undecryptable: 1 - n }));
    watch.observe(reports, (mid) => [{ participant: 'ann', source: mid === '0' ? 'camera' : 'screen', connected: true }], checks++);
    return watch.takeRecovered();
  };
  for (let i = 0; i < 40; i++) expect(observe(0, 0)).toEqual([]);
  expect([observe(), observe(1, 0), observe(1, 1), observe(1, 1)]).toEqual([[], [], ['ann'], []]);
});

const listOf = (...ids: string[]) => ids.map((id) => ({ id }));
const locate = (watch: RosterWatch, now: number, ...ids: string[]) => ids.map((participant) => watch.locate({ participant, name: '' }, now));

test('a member must be listed, recently gone, or possibly in a breakout room', () => {
  const watch = new RosterWatch();
  watch.update(listOf('ann', 'ben', 'cleo'), false, 0);
  watch.noteDeparture('ben', 1000);
  watch.update(listOf('ann', 'cleo'), false, 1000);
  expect(locate(watch, 16_000, 'ann', 'ben', 'mallory')).toEqual(['here', 'leaving', 'unlisted']);
  expect(locate(watch, 16_001, 'ben')).toEqual(['unlisted']);
  watch.noteDeparture('cleo', 20_000);
  watch.update(listOf('ann'), true, 20_000);
  expect(locate(watch, 90_000, 'eve', 'cleo', 'mallory')).toEqual(['elsewhere', 'unlisted', 'unlisted']);
  watch.update(listOf('ann'), false, 100_000);
  expect([115_000, 115_001].flatMap((now) => locate(watch, now, 'eve'))).toEqual(['elsewhere', 'unlisted']);
});

test('neither flickering breakout rooms nor a flickering entry renew the grace', () => {
  for (const flicker of ['breakouts', 'entry']) {
    const watch = new RosterWatch();
    watch.update(listOf('eve'), false, 0);
    const seen = [0, 4000, 8000, 12_000, 16_000].flatMap((now) => {
      watch.update(flicker === 'entry' ? listOf('eve') : [], flicker === 'breakouts', now);
      watch.update([], false, now + 10);
      return locate(watch, now + 3999, 'eve');
    });
    expect(seen).toEqual(['elsewhere', 'elsewhere', 'elsewhere', 'unlisted', 'unlisted']);
  }
});

test('a fallback stops the clock of the grace, and does not renew it', () => {
  const watch = new RosterWatch();
  watch.update(listOf('ann', 'ben'), false, 0);
  watch.noteDeparture('ben', 0);
  watch.update(listOf('ann'), false, 0);
  watch.noteSendMode(true, 5000);
  watch.noteSendMode(false, 600_000);
  expect(locate(watch, 610_000, 'ben', 'mallory')).toEqual(['leaving', 'unlisted']);
  expect(locate(watch, 610_001, 'ben')).toEqual(['unlisted']);
});

test('the grace returns while a member is listed, so that many honest moves do not use it up', () => {
  const watch = new RosterWatch();
  for (let now = 0; now < 600_000; now += 10_000) {
    watch.update(listOf('ben'), false, now);
    watch.update([], false, now + 8000);
    expect(locate(watch, now + 9999, 'ben')).toEqual(['elsewhere']);
  }
});

test('the group ID carries the settings and refuses unknown flags', () => {
  const settings = { room: 'k3j5a', pin: 'zero-trust', epochOffset: 70_000 } as const;
  const id = newGroupId(settings);
  expect(parseGroupId(id)).toEqual(settings);
  expect(new Reader(id.subarray(6)).integer(5)).toBe(3 * 2 ** 32 + 70_000);
  expect(() => parseGroupId(id.with(6, 2))).toThrow();
  expect(() => parseGroupId(id.subarray(0, 20))).toThrow();
});

test('the security code is six groups of five bytes modulo 100 000', () => {
  expect(securityCode(Uint8Array.from({ length: 32 }, (_, i) => i))).toBe('09060 60585 12110 63635 15160 66685');
});

test('decrypted text loses what the node would have refused', () => {
  expect(sanitize(`a\u0000\u202eb\n\tc${'\u0301'.repeat(20)}`)).toBe(`ab\n\tc${'\u0301'.repeat(8)}`);
});

test('does not take the entry of a service for an ordinary member', () => {
  const watch = new RosterWatch();
  const eve = { participant: 'eve', name: 'Eve' };
  for (const roster of [[{ id: 'eve', connector: 'recorder' }], listOf('eve'), []]) {
    watch.update(roster, false, 0);
    expect(watch.locate(eve, 1)).toBe('unlisted');
    expect(watch.locate({ ...eve, connector: { kind: 'recorder', admittedBy: 'ann', key: 'k' } }, 1)).not.toBe('unlisted');
  }
});

test('a stall of the page postpones the alarm about a departed member, but does not extend its grace', () => {
  const [watch, member] = [new RosterWatch(), { participant: 'ben', name: '' }];
  watch.update(listOf('ben'), false, 0);
  watch.noteDeparture('ben', 0);
  watch.update([], false, 0);
  for (let now = 60_000; now < 80_000; now += 1000) expect([watch.locate(member, now), watch.isExcused(member)]).toEqual(['unlisted', now <= 73_000]);
  expect(locate(watch, 200_000, 'mallory')).toEqual(['unlisted']);
  watch.noteDeparture('mallory', 300_000);
  expect(watch.isExcused({ participant: 'mallory', name: '' })).toBe(false);
});

test.each([['late', 45_000], ['interrupted', Infinity]] as const)('%s signaling postpones that alarm, but not the end of sending', (state, alarmAfterMs) => {
  const [watch, member] = [new RosterWatch(), { participant: 'ben', name: '' }];
  watch.update(listOf('ben'), false, 0);
  watch.noteDeparture('ben', 0);
  watch.update([], false, 0);
  for (let now = 0; now < 70_000; now += 1000) {
    watch.noteSignaling(now < 5000 ? 'current' : state, now);
    expect([watch.locate(member, now), watch.isExcused(member)]).toEqual([now <= 15_000 ? 'leaving' : 'unlisted', now <= alarmAfterMs]);
    expect(watch.isOverdue(member)).toBe(now > 5000 && now <= alarmAfterMs);
  }
});

test('a busy client postpones that alarm to at most a minute', () => {
  const [watch, member] = [new RosterWatch(), { participant: 'ben', name: '' }];
  watch.update(listOf('ben'), false, 0);
  watch.noteDeparture('ben', 0);
  watch.update([], false, 0);
  watch.noteBusy(true, 0);
  for (let now = 0; now < 70_000; now += 1000) expect([watch.locate(member, now), watch.isExcused(member)]).toEqual([now <= 15_000 ? 'leaving' : 'unlisted', now <= 60_000]);
});

test('breakout rooms that come after the grace place an excused member elsewhere, and renew no grace', () => {
  const [watch, member] = [new RosterWatch(), { participant: 'ben', name: '' }];
  watch.update(listOf('ben'), false, 0);
  watch.update([], false, 0);
  watch.noteSignaling('late', 0);
  watch.update([], true, 20_000);
  expect(watch.locate(member, 21_000)).toBe('elsewhere');
  watch.update([], false, 90_000);
  expect(watch.locate(member, 90_001)).toBe('unlisted');
});
