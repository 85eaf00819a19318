import { expect, test } from 'vitest';
import { announceEvent } from '../../../lib/meeting/roomhooks';
import type { State } from '../../../lib/meeting/state';
import type { ServerEvent } from '../../../lib/wire';
import type { App } from '../../app';
import { createRoomHooks } from '../roomnotices';
import { announceSendBacks } from './sendbacknotice';

/** Returns the notices that a host is left with after the removal of a guest. */
function listNotices(sentBack: boolean): string[] {
  const notices = new Set<string>();
  const eventListeners = new Set<(event: ServerEvent) => void>();
  const state = {
    role: 'host', people: [{ id: 'p', name: 'Vic', onStage: true, tracks: [] }],
  } as unknown as State;
  const app = {
    state, store: { subscribe: () => () => {} }, room: { eventListeners },
    notice: (text: string) => notices.add(text),
  } as unknown as App;
  announceSendBacks(app);
  const event: ServerEvent = { type: 'left', participant: 'p', reason: 'removed', sentBack };
  for (const listener of eventListeners) listener(event);
  announceEvent(createRoomHooks(app, () => expect.unreachable()), event, state);
  return [...notices];
}

test('a send-back is announced as one', () => {
  expect(listNotices(true)).toEqual(['Vic was sent back to the audience']);
});

test('the removal of a guest is announced as a removal', () => {
  expect(listNotices(false)).toEqual(['Vic was removed']);
});
