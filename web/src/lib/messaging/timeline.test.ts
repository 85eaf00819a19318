import { expect, test } from 'vitest';
import type { Message } from './message';
import { Timeline } from './timeline';

function createMessage(sequence: number, fields: Partial<Message> = {}): Message {
  return { sequence, version: sequence, replies: 0, deleted: false, ...fields } as Message;
}

test('expired messages are discarded, and only a deleted thread root returns', async () => {
  const messages = [createMessage(1), createMessage(2, { replies: 1 }), createMessage(4)];
  const timeline = new Timeline(() => Promise.resolve({ messages, more: false }), () => undefined);
  await timeline.loadOlder();
  expect(timeline.expire(3).map((m) => m.sequence)).toEqual([2]);
  expect(timeline.messages.map((m) => m.sequence)).toEqual([4]);

  timeline.merge(createMessage(1));
  timeline.merge(createMessage(2, { version: 5, replies: 1, deleted: true }));
  expect(timeline.messages.map((m) => m.sequence)).toEqual([2, 4]);
});

test('a reload loads the latest page, although an older one was being loaded', async () => {
  const timeline = new Timeline(async (before) => ({ messages: [{ sequence: before ? before - 1 : 9, version: 1 } as Message], more: true }), () => {});
  await timeline.loadOlder();
  const older = timeline.loadOlder();
  timeline.reload();
  await older;
  expect(timeline.messages.map(({ sequence }) => sequence)).toEqual([9]);
});
