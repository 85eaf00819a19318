import { afterEach, expect, test, vi } from 'vitest';
import type { PendingChat } from '../../../lib/account/vaultrecords';
import { Failure } from '../../../lib/api';
import type { Space } from '../../../lib/messaging/space';
import { TranscriptQueue } from './transcriptqueue';

afterEach(() => vi.useRealTimers());

test('a transcript waits for the next start of the page, for its card and for the end of the recording', async () => {
  vi.useFakeTimers();
  const chat = { id: 'chat', space: 's', card: 1, lines: [] };
  let stored: PendingChat[] = [chat];
  const store = {
    add: async (entry: PendingChat) => void stored.push(entry),
    remove: async (id: string) => { stored = stored.filter((entry) => entry.id !== id); },
    list: async () => stored,
  };
  const messages: object[] = [];
  const client = { getSpace: () => ({ info: {}, history: async () => ({ messages, more: false }) }) as unknown as Space };
  new TranscriptQueue(client, store, vi.fn(), AbortSignal.abort()).addRecording({ spaceId: 's', sequence: 1 }, Date.now());

  const postCopy = vi.spyOn(new TranscriptQueue(client, store, vi.fn(), new AbortController().signal), 'postCopy');
  postCopy.mockRejectedValueOnce(new Failure('unavailable')).mockResolvedValue();
  await vi.advanceTimersByTimeAsync(10_000);
  messages.push({ sequence: 2, created: new Date(), content: { call: { kind: 'recording' } } });
  await vi.advanceTimersByTimeAsync(100_000);
  expect([postCopy.mock.calls.length, stored, vi.getTimerCount()]).toEqual([2, [chat], 0]);
});
