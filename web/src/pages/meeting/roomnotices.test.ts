import { expect, test } from 'vitest';
import { announceEvent } from '../../lib/meeting/roomhooks';
import type { State } from '../../lib/meeting/state';
import type { ServerEvent } from '../../lib/wire';
import type { App } from '../app';
import { createRoomHooks } from './roomnotices';

/** Returns the notices that an event gives a host who is in the main room. */
function listNotices(event: ServerEvent): string[] {
  const notices: string[] = [];
  const state = { role: 'host', breakout: '', people: [] } as unknown as State;
  const app = { state, store: { subscribe: () => () => {} }, notice: (text: string) => notices.push(text) } as unknown as App;
  announceEvent(createRoomHooks(app, () => expect.unreachable()), event, state);
  return notices;
}

test('a host is told of a removal in another room', () => {
  const departure = { type: 'breakoutMember', room: 'b1', member: { participant: 'p', name: 'Ben' }, left: true } as const;
  expect(listNotices({ ...departure, removed: true })).toEqual(['Ben was removed']);
  expect(listNotices(departure)).toEqual([]);
  expect(listNotices({ ...departure, removed: true, room: '' })).toEqual([]); // the event `left` announces it
});
