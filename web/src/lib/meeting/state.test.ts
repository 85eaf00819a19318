import { expect, test } from 'vitest';
import { reduce } from './reducer';
import { hands, initialState, isOutside, seats, timeline, wantedTracks } from './state';
import { blame, largeTiles, tiles } from './tiles';
import type { Action, State } from './state';
import type { JoinOK, Participant, ServerEvent, Track } from '../wire';

function track(id: string, source: Track['source'], muted = false): Track {
  const kind = source === 'microphone' || source === 'screen-audio' ? 'audio' : 'video';
  return { id, source, kind, codec: kind === 'audio' ? 'opus' : 'vp8', muted, simulcast: false, live: true };
}

function person(id: string, ...list: Track[]): Participant {
  return { id, name: id.toUpperCase(), role: 'participant', tracks: list, connected: true };
}

const reply = {
  type: 'join.ok', participant: 'me', role: 'host', room: 'r', tracks: [{ source: 'microphone', track: 'm0' }],
  roster: [person('a', track('a1', 'microphone'), track('a2', 'camera')), person('me', track('m0', 'microphone'))],
} as unknown as JoinOK;

function run(...actions: (Action | ServerEvent)[]): State {
  const known = new Set(['joined', 'left', 'updated', 'trackAdded', 'trackRemoved', 'trackMuted', 'trackLive', 'slots', 'speaker', 'quality', 'recording', 'chat', 'door', 'knocked', 'knockOver', 'reaction', 'caption']);
  return actions.reduce<State>(
    (s, a) => reduce(s, known.has(a.type) && !('reply' in a) ? { type: 'event', event: a as ServerEvent } : (a as Action)),
    reduce(initialState('Me', 'en'), { type: 'joined', reply }),
  );
}

test('joining shows the meeting with own track ids', () => {
  const s = run();
  expect(s.screen).toBe('meeting');
  expect(s.own.microphone.track).toBe('m0');
  expect(wantedTracks(s)).toEqual(['a1', 'a2']);
});

test('a participant who withholds media has no mark of a poor connection', () => {
  const s = { ...run(), quality: { a1: 'poor' as const } };
  expect(tiles(s).map((t) => t.quality)).toEqual(['good', 'poor']);
  expect(tiles({ ...s, people: s.people.map((p) => ({ ...p, withheld: true })) }).map((t) => t.quality)).toEqual(['good', 'good']);
});

test('a connector is the main view only if it has video', () => {
  const findLarge = (connector: Participant) => {
    const s = run({ type: 'left', participant: 'a', reason: 'leave' }, { type: 'joined', participant: connector });
    return large({ ...s, look: { ...s.look, layout: 'speaker' } });
  };
  expect(findLarge({ ...person('c'), connector: 'recorder' })).toEqual([]);
  expect(findLarge({ ...person('c', track('c1', 'camera')), connector: 'streaming' })).toEqual(['c']);
});

test('people come, change and go with their tracks and slots', () => {
  let s = run(
    { type: 'joined', participant: person('b', track('b1', 'microphone')) },
    { type: 'trackAdded', participant: 'b', track: track('b2', 'screen') },
    { type: 'slots', slots: [{ mid: '5', track: 'b2', participant: 'b' }, { mid: '6', track: 'a2', participant: 'a' }] },
    { type: 'speaker', participant: 'b' },
  );
  expect(tiles(s).map((t) => [t.key, t.mid])).toEqual([['b/screen', '5'], ['me', ''], ['a', '6'], ['b', '']]);
  expect(tiles(s).filter((t) => t.speaking).map((t) => t.key)).toEqual(['b']);

  s = reduce(s, { type: 'event', event: { type: 'left', participant: 'b', reason: 'leave' } });
  expect(tiles(s).map((t) => t.key)).toEqual(['me', 'a']);
  expect(s.speaker).toBe('');
  expect(s.slots[0]).toEqual({ mid: '5', track: '', participant: '' });
});

test('a tile is as good as the worst of its tracks, until that is good again or gone', () => {
  const b = person('b', track('b1', 'microphone'), track('b2', 'camera'), track('b3', 'screen'));
  const graded = (s: State) => tiles(s).map((t) => `${t.key} ${t.quality}`);
  let s = run({ type: 'joined', participant: b }, {
    type: 'quality', tracks: [{ track: 'b1', grade: 'fair' }, { track: 'b2', grade: 'poor' }, { track: 'b3', grade: 'fair' }, { track: 'm0', grade: 'fair' }],
  });
  expect(graded(s)).toEqual(['b/screen fair', 'me fair', 'a good', 'b poor']);
  s = reduce(s, { type: 'event', event: { type: 'quality', tracks: [{ track: 'b2', grade: 'good' }, { track: 'b3', grade: 'good' }] } });
  expect(graded(s)).toEqual(['b/screen good', 'me fair', 'a good', 'b fair']);
  expect(graded(reduce(s, { type: 'joined', reply }))).toEqual(['me good', 'a good']);
});

const large = (s: State) => largeTiles(s, tiles(s)).map((t) => t.key);

test('the pinned tile is large, before shared screens, while it is there', () => {
  let s = run({ type: 'joined', participant: person('b', track('b1', 'camera'), track('b2', 'screen')) });
  expect(large(s)).toEqual(['b/screen']);
  s = reduce(s, { type: 'pin', key: 'a' });
  expect(large(s)).toEqual(['a']);
  expect(large(reduce(s, { type: 'pin', key: 'a' }))).toEqual(['b/screen']);
  expect(large(reduce(s, { type: 'pin', key: 'b' }))).toEqual(['b']);
  s = reduce(s, { type: 'event', event: { type: 'left', participant: 'a', reason: 'leave' } });
  expect(large(s)).toEqual(['b/screen']);
  s = reduce(s, { type: 'event', event: { type: 'joined', participant: person('c', track('c1', 'screen')) } });
  expect(large(s)).toEqual(['b/screen', 'c/screen']);
  expect(large(reduce(s, { type: 'look', set: { layout: 'tiles' } }))).toEqual([]);
  expect(large(run())).toEqual([]);
});

test('whoever spoke last stays large, and oneself never is', () => {
  let s = run({ type: 'joined', participant: person('b') }, { type: 'look', set: { layout: 'speaker' } });
  expect(large(s)).toEqual(['a']);
  for (const participant of ['b', '', 'me']) {
    s = reduce(s, { type: 'event', event: { type: 'speaker', participant } });
    expect(large(s), participant).toEqual(['b']);
  }
  expect(large(reduce(s, { type: 'event', event: { type: 'left', participant: 'b', reason: 'leave' } }))).toEqual(['a']);
});

test('a mark on everybody else means one’s own line', () => {
  const s = run({ type: 'joined', participant: person('b', track('b1', 'microphone')) }, { type: 'quality', tracks: [{ track: 'a1', grade: 'poor' }, { track: 'm0', grade: 'fair' }] });
  const why = (state: State) => tiles(state).map((tile, _, all) => `${tile.key} ${blame(all, tile)}`);
  expect(why(s)).toEqual(['me up', 'a theirs', 'b theirs']);
  expect(why(reduce(s, { type: 'event', event: { type: 'quality', tracks: [{ track: 'b1', grade: 'fair' }] } }))).toEqual(['me up', 'a down', 'b down']);
});

test('a recording is shown from the first moment, and until it ends', () => {
  const active = { active: true, since: 5, by: 'a' };
  expect(run().recording.active).toBe(false);
  expect(run({ type: 'joined', reply: { ...reply, recording: active, canRecord: true } as JoinOK })).toMatchObject({ recording: active, canRecord: true });
  let s = run({ type: 'recording', recording: active });
  expect(s.recording).toEqual(active);
  s = reduce(s, { type: 'event', event: { type: 'recording', recording: { ...active, active: false, ended: 'full' } } });
  expect(s.recording.active).toBe(false);
});

test('a muted camera has no picture, a muted microphone no ring', () => {
  const s = run(
    { type: 'speaker', participant: 'a' },
    { type: 'trackMuted', participant: 'a', track: 'a1', muted: true, by: 'a' },
    { type: 'trackMuted', participant: 'a', track: 'a2', muted: true, by: 'a' },
  );
  expect(tiles(s).find((t) => t.key === 'a')).toMatchObject({ video: '', muted: true, speaking: false });
});

test('an unbound slot shows nothing of the one before', () => {
  const s = run(
    { type: 'slots', slots: [{ mid: '6', track: 'a2', participant: 'a' }] },
    { type: 'trackRemoved', participant: 'a', track: 'a2' },
  );
  expect(tiles(s).find((t) => t.key === 'a')).toMatchObject({ video: '', mid: '' });
});

test('chat counts what was not seen and takes a line once', () => {
  const line = (id: string, from: string): ServerEvent => ({ type: 'chat', id, from, name: from, text: 'x', at: 1 });
  let s = run(line('1', 'a'), line('1', 'a'), line('2', 'me'));
  expect([s.chat.length, s.unread]).toEqual([2, 1]);
  expect(s.unreadFrom).toBe('1');
  s = reduce(s, { type: 'panel', panel: 'chat' });
  expect([s.unread, s.unreadFrom]).toEqual([0, '1']);
  expect(reduce(s, { type: 'panel', panel: '' }).unreadFrom).toBe('');
});

test('a rejoin keeps the chat and drops the old seat', () => {
  const s = run(
    { type: 'chat', id: '1', from: 'a', name: 'A', text: 'x', at: 1 },
    { type: 'slots', slots: [{ mid: '5', track: 'a2', participant: 'a' }] },
    { type: 'link', link: 'rejoining' },
    { type: 'joined', reply },
  );
  expect([s.chat.length, s.slots.length, s.link]).toEqual([1, 0, 'open']);
});

test('an event of a newer server changes nothing', () => {
  const s = run();
  expect(reduce(s, { type: 'event', event: { type: 'later' } as unknown as ServerEvent })).toBe(s);
});

test('the viewers of a broadcast are nobody on the stage', () => {
  const s = run({ type: 'joined', participant: { ...person('w'), broadcast: true } });
  expect(s.people.map((p) => p.id)).toContain('w');
  expect(seats(s).map((p) => p.id)).toEqual(['a', 'me']);
  expect(tiles(s).map((t) => t.key)).toEqual(['me', 'a']);
});

test('a host sees who knocks, until it is decided', () => {
  const ann = { knock: 'k1', name: 'Ann', since: 1 };
  let s = run({ type: 'joined', reply: { ...reply, door: { lobby: true, locked: false }, knocks: [ann] } as JoinOK });
  expect(s).toMatchObject({ door: { lobby: true }, knocks: [ann] });
  s = reduce(s, { type: 'event', event: { type: 'knocked', knocker: { ...ann, knock: 'k2' } } });
  s = reduce(s, { type: 'event', event: { type: 'knockOver', knock: 'k1', state: 'admitted', by: 'me' } });
  expect(s.knocks.map((k) => k.knock)).toEqual(['k2']);
  expect(reduce(s, { type: 'event', event: { type: 'door', door: { lobby: false, locked: true }, by: 'me' } }).door.locked).toBe(true);
});

const line = (n: number, text = `line ${n}`, from = 'a') => ({ type: 'chat' as const, id: `c${n}`, from, name: from, text, at: n });

test('the history is put before what is new, once, and stays through a rejoin', () => {
  let s = run(line(12), line(13));
  s = reduce(s, { type: 'history', lines: [9, 10, 12].map((n) => line(n)) });
  expect(s.chat.map((l) => l.id)).toEqual(['c9', 'c10', 'c12', 'c13']);
  s = reduce(s, { type: 'joined', reply: { ...reply, participant: 'again' } as JoinOK });
  expect(s.chat).toHaveLength(4);
  expect(s.mine).toEqual(['me', 'again']);
});

test('what was not read is marked from its first line on, until the chat is left', () => {
  let s = run(line(1), line(2), line(3));
  expect(s).toMatchObject({ unread: 3, unreadFrom: 'c1' });
  s = reduce(s, { type: 'event', event: { type: 'chatDeleted', id: 'c1', by: 'a' } });
  s = reduce(s, { type: 'panel', panel: 'chat' });
  expect(s).toMatchObject({ unread: 0, unreadFrom: 'c2' });
  expect(reduce(s, { type: 'panel', panel: '' }).unreadFrom).toBe('');
});

test('lines are edited and taken away', () => {
  let s = reduce(run(line(1), line(2)), { type: 'edit', line: 'c1' });
  expect(s.draft).toBe('line 1');
  s = reduce(s, { type: 'event', event: { type: 'chatEdited', id: 'c1', text: 'new', edited: 5 } });
  expect(s.chat[0]).toMatchObject({ text: 'new', edited: 5, name: 'a' });
  s = reduce(s, { type: 'event', event: { type: 'chatDeleted', id: 'c1', by: 'me' } });
  expect(s.chat.map((l) => l.id)).toEqual(['c2']);
  expect(s).toMatchObject({ editing: '', draft: '' });
});

test('a draft outlives what happens to the lines, unless it is to replace one of them', () => {
  const moved: Action = { type: 'event', event: { type: 'moved', room: 'b1', roster: [] } };
  const gone: Action = { type: 'event', event: { type: 'chatDeleted', id: 'c2', by: 'a' } };
  const draft = reduce(run(line(1), line(2)), { type: 'draft', text: 'own' });
  for (const action of [moved, gone]) expect(reduce(draft, action)).toMatchObject({ editing: '', draft: 'own' });
  const edit = reduce(draft, { type: 'edit', line: 'c1' });
  expect(reduce(edit, gone)).toMatchObject({ editing: 'c1', draft: 'line 1' });
  expect(reduce(edit, moved)).toMatchObject({ editing: '', draft: '' });
});

test('hands are in the order in which they were raised', () => {
  const s = run(
    { type: 'joined', participant: { ...person('b'), hand: 7 } }, { type: 'updated', participant: { ...person('a'), hand: 9 } },
  );
  expect(hands(s).map((p) => p.id)).toEqual(['b', 'a']);
  expect(tiles(s).filter((t) => t.hand)).toHaveLength(2);
});

test('who is in the light is large for everybody who has pinned nobody', () => {
  const s = run({ type: 'joined', participant: person('b', track('b1', 'screen')) }, { type: 'updated', participant: { ...person('a'), spotlight: true } });
  expect(large(s)).toEqual(['a']);
  expect(large(reduce(s, { type: 'pin', key: 'b' }))).toEqual(['b']);
});

test('reactions pass, captions replace what they correct', () => {
  let s = run({ type: 'reaction', participant: 'a', emoji: '🎉' }, { type: 'reaction', participant: 'a', emoji: '👏' });
  s = reduce(s, { type: 'reactionGone', id: s.reactions[0]!.id });
  expect(s.reactions.map((r) => r.emoji)).toEqual(['👏']);
  const caption = (passage: string, text: string) =>
    ({ type: 'caption' as const, from: 'bot', speaker: 'a', language: 'en', passage, text, final: false });
  s = run(caption('1', 'Go'), caption('2', 'Well'), caption('1', 'Good'));
  expect(s.captions.map((c) => c.text)).toEqual(['Good', 'Well']);
});

test('comings and goings stand between the lines', () => {
  const s = run({ type: 'joined', participant: person('b') }, { type: 'joined', participant: { ...person('v'), broadcast: true } }, { type: 'left', participant: 'b', reason: 'leave' });
  expect(s.passages.map((p) => [p.name, p.came])).toEqual([['B', true], ['B', false]]);
  expect(timeline(reduce(s, { type: 'history', lines: [line(1)] })).map((x) => x.id)).toEqual(['c1', 'b', 'b']);
});

test('who goes to a breakout room sees those who are there; own tracks stay', () => {
  const there = [person('b', track('b1', 'microphone')), person('me', track('m0', 'microphone'))];
  let s = reduce(run(line(1)), { type: 'event', event: { type: 'moved', room: 'b1', roster: there } });
  expect(wantedTracks(s)).toEqual(['b1']);
  expect(s).toMatchObject({ breakout: 'b1', chat: [], own: { microphone: { track: 'm0' } } });
  s = reduce(s, { type: 'event', event: { type: 'breakouts', breakouts: { rooms: [], endsAt: 0 } } });
  expect(s.breakouts.rooms).toEqual([]);
});

test('who belongs to another organisation is seen to', () => {
  const at = (id: string, domain: string) => ({ ...person(id), domain });
  const s = run({ type: 'updated', participant: at('me', 'a.example') }, { type: 'joined', participant: at('b', 'b.example') }, { type: 'joined', participant: at('c', 'a.example') });
  expect(s.people.filter((p) => isOutside(s, p)).map((p) => p.id)).toEqual(['a', 'b']); // a is a guest
});

test('a call that moves to another gateway neither leaves nor joins in the chat', () => {
  const s = run({ type: 'left', participant: 'a', reason: 'leave', resuming: true }, { type: 'joined', participant: person('b'), resumed: true });
  expect(s.people.map((p) => p.id).sort()).toEqual(['b', 'me']);
  expect(s.passages).toEqual([]);
});

test('a move between rooms is noted as a move', () => {
  const s = run({ type: 'left', participant: 'a', reason: 'moved' }, { type: 'joined', participant: person('a'), moved: true }, { type: 'left', participant: 'a', reason: 'leave' });
  expect(s.passages.map(({ came, moved }) => [came, moved])).toEqual([[false, true], [true, true], [false, false]]);
});
