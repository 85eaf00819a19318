// Hands a decrypted file to the browser as a download, never as a document.

import { requireExport } from '../../lib/account/restriction';
import { openSpool, removeCopies } from '../../lib/account/spool';
import { Failure } from '../../lib/api';

/** A larger file is collected in the origin private file system instead of in memory. */
const maxBufferedBytes = 64 << 20;
/** How long the browser has to copy a file, which includes the time in its dialog. */
const spoolLifetimeMs = 3600_000;
const bufferLifetimeMs = 60_000;

type Content = ReadableStream<Uint8Array<ArrayBuffer>>;

/** Removes the copies that pages left behind when they were closed. */
export const removeStaleCopies = (): Promise<void> => removeCopies(Date.now() - spoolLifetimeMs);

interface Sink {
  readonly writable: WritableStream<Uint8Array<ArrayBuffer>>;
  readonly lifetimeMs: number;
  read(): Promise<Blob>;
  remove(): void;
}

function createBuffer(): Sink {
  const parts: Blob[] = []; // unlike arrays, a browser may page blobs out
  return {
    writable: new WritableStream({ write: (chunk) => void parts.push(new Blob([chunk])) }), lifetimeMs: bufferLifetimeMs,
    read: async () => new Blob(parts), remove: () => { parts.length = 0; },
  };
}

async function createSpoolFile(): Promise<Sink> {
  const spool = await openSpool(true);
  const handle = await spool.getFileHandle(crypto.randomUUID(), { create: true });
  return { writable: await handle.createWritable(), lifetimeMs: spoolLifetimeMs, read: () => handle.getFile(), remove: () => void spool.removeEntry(handle.name).catch(() => {}) };
}

/** Saves nothing unless the whole content has been authenticated. */
export async function saveFile({ name, size }: { name: string; size: number }, content: Content, signal: AbortSignal): Promise<void> {
  requireExport();
  const sink = size > maxBufferedBytes ? await createSpoolFile().catch(createBuffer) : createBuffer();
  let url: string;
  try {
    await content.pipeTo(sink.writable, { signal });
    // With the sender's type, the address would open as a page of this origin.
    url = URL.createObjectURL((await sink.read()).slice(0, size, 'application/octet-stream'));
  } catch (e) {
    sink.remove();
    throw e instanceof Failure ? e : new Failure('file_not_saved', String(e));
  }
  Object.assign(document.createElement('a'), { href: url, download: name }).click();
  setTimeout(() => {
    URL.revokeObjectURL(url);
    sink.remove();
  }, sink.lifetimeMs);
}
