import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Channel, ChannelListener } from '../../../lib/whiteboard/channel';
import { Presentation } from './presentation';

const listeners = new Map<string, ChannelListener>();

function joinRoom(sender: string, onScreenShare = (): void => undefined): Presentation {
  const channel: Pick<Channel, 'subscribe' | 'write'> = {
    subscribe(listener) {
      listeners.set(sender, listener);
      return () => void listeners.delete(sender);
    },
    async write(outgoing, transient) {
      const entries = outgoing.map(({ id, element, content }) => ({ id, element, sender, open: async () => content }));
      for (const [name, listener] of listeners) if (name !== sender) listener.receiveEntries(entries, transient);
    },
  };
  return new Presentation(channel as Channel, (participant) => participant !== 'guest', onScreenShare);
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('another host takes over, a lost presenter times out, and a guest is ignored', async () => {
  const [ann, ben, guest] = [joinRoom('ann'), joinRoom('ben'), joinRoom('guest')];
  const listPresenters = async (): Promise<unknown[]> => {
    await vi.advanceTimersByTimeAsync(15_000);
    return [ann.get()?.presenter, guest.get()?.presenter];
  };
  ann.start(() => [0, 0, 800, 600]);
  expect(await listPresenters()).toEqual(['', 'ann']);
  ben.start(() => [0, 0, 800, 600]);
  expect(await listPresenters()).toEqual(['ben', 'ben']);
  ben.close();
  expect(await listPresenters()).toEqual([undefined, undefined]);
  guest.start(() => [0, 0, 800, 600]);
  expect(await listPresenters()).toEqual([undefined, '']);
});

test.each([[undefined, []], ['screen', ['ann', 'ben']]] as const)('an end with the reason %s is announced to %j', async (reason, expected) => {
  const told: string[] = [];
  const room = ['ann', 'ben'].map((name) => joinRoom(name, () => void told.push(name)));
  room[0]!.start(() => [0, 0, 800, 600]);
  await vi.advanceTimersByTimeAsync(0);
  for (const presentation of room) presentation.stop(reason);
  await vi.advanceTimersByTimeAsync(0);
  expect([told, room.map((presentation) => presentation.get())]).toEqual([expected, [null, null]]);
});
