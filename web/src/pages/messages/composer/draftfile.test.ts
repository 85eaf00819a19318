import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Files } from '../../../lib/messaging/files';
import { maxDraftFileBytes } from '../../../lib/offline/records';
import { DraftFile } from './draftfile';
import { FileStore } from './filestore';

const entry = { id: 'a', name: 'plan.txt', type: 'text/plain', size: 4, lastModified: 1 };
const attachment = { id: 'old', key: '', size: 4, name: entry.name };

function createStore(): FileStore {
  const stored = new Map<string, string | Blob>();
  const write = async (name: string, content: string | Blob) => void (content ? stored.set(name, content) : stored.delete(name));
  return new FileStore({
    write, writeBlob: write,
    listNames: async (prefix) => [...stored.keys()].filter((name) => name.startsWith(prefix)),
    read: async (name) => stored.get(name) as string | undefined ?? '',
    readBlob: async (name) => stored.get(name) as Blob | undefined ?? null,
  });
}

beforeEach(() => void vi.stubGlobal('navigator', { locks: { request: (...args: (() => unknown)[]) => args.at(-1)?.() } }));
afterEach(() => void vi.unstubAllGlobals().useRealTimers());

test('copies are limited by file and in total', async () => {
  const store = createStore();
  const writeCopy = (id: string, size: number) => store.writeCopy({ ...entry, id, size }, new Blob());
  expect(await writeCopy('a', maxDraftFileBytes + 1)).toBe(false);
  for (const id of 'abcd') expect(await writeCopy(id, maxDraftFileBytes)).toBe(true);
  expect(await writeCopy('e', 1)).toBe(false);
  await store.deleteFile('a');
  expect(await writeCopy('e', 1)).toBe(true);
});

test('a stored upload is used until it expires, and then repeated from the copy', async () => {
  const store = createStore();
  await store.writeCopy(entry, new Blob(['new!']));
  await store.writeUpload(entry, { attachment, finishedAt: Date.now() });
  const files = { discard: vi.fn(), noteQueued: vi.fn(), upload: (file: File) => ({ finish: async () => ({ ...attachment, id: await file.text() }) }) };
  const file = new DraftFile({ store, files: files as unknown as Files, changed: vi.fn() }, entry);
  await expect.poll(() => file.attachment?.id).toBe('old');
  vi.setSystemTime(Date.now() + 24 * 3600_000);
  file.renewExpiredUpload();
  expect(file.state).toBe('uploading');
  await expect.poll(() => file.attachment?.id).toBe('new!');
  expect(files.discard).toHaveBeenCalledWith(attachment);
});
