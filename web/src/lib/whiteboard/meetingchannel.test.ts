import { expect, test, vi } from 'vitest';
import { Failure } from '../api';
import type { Room } from '../meeting/room';
import type { State } from '../meeting/state';
import { MeetingChannel } from './meetingchannel';

test('a node without whiteboards gets no more writes until a read succeeds', async () => {
  const ask = vi.fn<() => Promise<unknown>>().mockRejectedValue(new Failure('bad_request'));
  const room = { ask, cipher: { sealObject: () => Promise.resolve('sealed') } } as unknown as Room;
  const state = { me: 'p', link: 'open', breakout: '', encryption: { policy: 'required', epoch: 1 } } as unknown as State;
  const channel = new MeetingChannel(room, { get: () => state, subscribe: () => () => undefined });
  const moveCursor = () => channel.write([{ id: '1', element: 'cursor', replaces: [], content: {} }], true);
  for (let i = 0; i < 40; i++) await expect(moveCursor()).rejects.toMatchObject({ code: 'unavailable' });
  expect(ask).toHaveBeenCalledTimes(1);

  ask.mockResolvedValue({ log: 'w', entries: [], position: 0, more: false });
  await channel.read({ log: '', position: 0 });
  await moveCursor();
  expect(ask).toHaveBeenCalledTimes(3);
});
