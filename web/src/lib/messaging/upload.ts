// The upload of one file and its preview.

import { Failure, failureOf } from '../api';
import { createStoredFile, maxFileBytes, maxPreviewBytes, sanitizeName } from './attachment';
import type { Attachment, Preview, StoredFile } from './attachment';
import type { Chunks, Transfer } from './chunks';
import { makePreview } from './preview';
import { hasCode } from './transport';
import type { UploadLog } from './uploadlog';

/** `waiting` means that a request has failed and is being repeated. */
export type UploadState = 'uploading' | 'waiting' | 'complete' | 'failed' | 'cancelled';

export interface UploadHost {
  readonly chunks: Chunks;
  readonly log: UploadLog;
  cachePreview(id: string, image: Blob): void;
  changed(): void;
}

/** An upload in progress. The client's `change` event reports its progress. */
export class Upload {
  /** The name that members will see. */
  readonly name: string;
  /** The size of the file, in bytes. */
  readonly size: number;
  private readonly host: UploadHost;
  private readonly source: File;
  private readonly abort = new AbortController();
  private status: { state: UploadState; stored: number; error: string } = { state: 'uploading', stored: 0, error: '' };
  private file: StoredFile | null = null;
  private preview: Preview | null = null;
  private result: Promise<Attachment>;

  /** @internal */
  constructor(host: UploadHost, source: File) {
    this.host = host;
    this.source = source;
    this.name = sanitizeName(source.name);
    this.size = source.size;
    this.result = this.start();
  }

  /** The current state. */
  get state(): UploadState {
    return this.status.state;
  }

  /** The number of bytes that the appliance has stored. */
  get stored(): number {
    return this.status.stored;
  }

  /** The error code in the state `failed`. */
  get error(): string {
    return this.status.error;
  }

  /** Resolves to the value for a message's `files`. After a failure, it resumes the upload. */
  finish(): Promise<Attachment> {
    if (this.state === 'failed') this.result = this.start();
    return this.result;
  }

  /** Stops the upload, and removes it from the appliance unless it has been sent. */
  async cancel(): Promise<void> {
    this.report({ state: 'cancelled' });
    this.abort.abort();
    await this.result.catch(() => {});
    if (this.file) this.host.log.remove(this.file);
    for (const file of [this.file, this.preview]) if (file) await this.host.chunks.discard(file);
  }

  private report(change: Partial<Upload['status']>): void {
    if (this.state === 'cancelled') return;
    this.status = { ...this.status, ...change };
    this.host.changed();
  }

  private start(): Promise<Attachment> {
    this.report({ state: 'uploading', error: '' });
    const result = this.run({ signal: this.abort.signal, waiting: (waiting) => this.report({ state: waiting ? 'waiting' : 'uploading' }) });
    result.then(() => this.report({ state: 'complete' }), (e: unknown) => this.report({ state: 'failed', error: failureOf(e).code }));
    return result;
  }

  private async run(transfer: Transfer): Promise<Attachment> {
    const { name, source: { type } } = this;
    if (this.size > maxFileBytes) throw new Failure('file_too_large', `a file has at most ${maxFileBytes} bytes`);
    const file = await this.storeFile(transfer);
    const made = await makePreview(this.source);
    if (made && made.image.size <= maxPreviewBytes) {
      if (this.preview) await this.host.chunks.discard(this.preview);
      this.preview = { ...createStoredFile(made.image.size), width: made.width, height: made.height };
      await this.host.chunks.store(this.preview, made.image, transfer);
      this.host.cachePreview(this.preview.id, made.image);
    }
    return { ...file, name, ...(type ? { type } : {}), ...(this.preview ? { preview: this.preview } : {}) };
  }

  /** Continues an earlier upload if the appliance still has it. */
  private async storeFile(transfer: Transfer): Promise<StoredFile> {
    const { source, host: { chunks, log } } = this;
    const store = (file: StoredFile): Promise<StoredFile> => chunks.store(file, source, transfer, (stored) => this.report({ stored })).then(() => file);
    this.file ??= await log.take(source);
    if (this.file) {
      try {
        return await store(this.file);
      } catch (e) {
        if (!hasCode(e, 'upload_missing')) throw e;
        log.remove(this.file);
      }
    }
    this.file = createStoredFile(this.size);
    await log.add(this.file, source);
    return store(this.file);
  }
}
