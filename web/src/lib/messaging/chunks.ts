// The requests that store and fetch the files of one space.

import type { Bytes } from '../account/bytes';
import { combineSignals } from '../signals';
import { Failure } from '../api';
import type { Messaging } from '../schema';
import { chunkBytes, countChunks, openChunk, sealChunk } from './attachment';
import type { StoredFile } from './attachment';
import { isTransient, retryDelayMs } from './transport';
import type { Transport } from './transport';

/** Allows for a link of about 60 kbit/s. */
const chunkTimeoutMs = 600_000;

/** Controls a transfer, which repeats failed requests until its signal aborts. */
export interface Transfer {
  readonly signal: AbortSignal;
  /** Called with true after a failed request, and with false after a successful one. */
  waiting?(waiting: boolean): void;
}

async function persist<T>({ signal, waiting }: Transfer, attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      const result = await attempt(combineSignals([signal, AbortSignal.timeout(chunkTimeoutMs)]));
      waiting?.(false);
      return result;
    } catch (e) {
      if (signal.aborted) break;
      if (!isTransient(e)) throw e;
      waiting?.(true);
      await new Promise((resolve) => setTimeout(resolve, retryDelayMs(failures)));
    }
  }
  throw new Failure('cancelled');
}

export class Chunks {
  private readonly transport: Transport;
  private readonly path: string;

  constructor(transport: Transport, space: string) {
    this.transport = transport;
    this.path = `/spaces/${space}/files`;
  }

  /** Stores the chunks that the appliance lacks, and reports the number of bytes that it has. */
  async store(file: StoredFile, content: Blob, transfer: Transfer, progress?: (stored: number) => void): Promise<void> {
    const path = `${this.path}/${file.id}`;
    const { received } = await persist(transfer, () => this.transport.attempt<Messaging['Upload']>('PUT', path, { size: file.size }));
    for (let index = received; ; index++) {
      progress?.(Math.min(file.size, index * chunkBytes));
      if (index >= countChunks(file.size)) return;
      const plaintext = await content.slice(index * chunkBytes, (index + 1) * chunkBytes).arrayBuffer()
        .catch((e: unknown) => { throw new Failure('file_unreadable', String(e)); });
      const body = await sealChunk(file, index, plaintext);
      await persist(transfer, (signal) => this.transport.fetch('PUT', `${path}/chunks/${index}`, { body, signal, headers: { 'content-type': 'application/octet-stream' } }));
    }
  }

  /** Returns the plaintext of a chunk. */
  async fetch(file: StoredFile, index: number, transfer: Transfer): Promise<Bytes> {
    const data = await persist(transfer, async (signal) => {
      const response = await this.transport.fetch('GET', `${this.path}/${file.id}/chunks/${index}`, { signal });
      return response.arrayBuffer().catch((e: unknown) => { throw new Failure('network', String(e)); });
    });
    return openChunk(file, index, new Uint8Array(data));
  }

  /** Removes an upload that no message has claimed. If that fails, the upload expires. */
  async discard(file: StoredFile): Promise<void> {
    await this.transport.call('DELETE', `${this.path}/${file.id}`).catch(() => {});
  }
}
