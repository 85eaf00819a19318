// A file of a draft. Every tab that shows the draft has it: one uploads it under a lock, and the
// others take the result from the store, or take over if that tab closes.

import { Failure, failureOf } from '../../../lib/api';
import { sanitizeName } from '../../../lib/messaging/attachment';
import type { Attachment } from '../../../lib/messaging/attachment';
import type { Files } from '../../../lib/messaging/files';
import type { Upload, UploadState } from '../../../lib/messaging/upload';
import { confirmUnload } from '../../../lib/unload';
import type { FileEntry, FileStore, FinishedUpload } from './filestore';

/** The appliance removes an unsent upload after 24 hours. */
const uploadLifetimeMs = 23 * 3600_000;

const isExpired = ({ finishedAt }: FinishedUpload): boolean => Date.now() - finishedAt > uploadLifetimeMs;

export interface FileHost {
  readonly files: Files;
  readonly store: FileStore;
  changed(): void;
}

export class DraftFile {
  readonly entry: FileEntry;
  readonly name: string;
  /** The error code in the state `failed`. */
  error = '';
  private readonly host: FileHost;
  private readonly source: File | undefined;
  private readonly removed = new AbortController();
  private upload: Upload | null = null;
  private finished: FinishedUpload | null = null;

  /** Without a source, it restores the file from the store. */
  constructor(host: FileHost, entry: FileEntry, source?: File) {
    this.host = host;
    this.entry = entry;
    this.source = source;
    this.name = sanitizeName(entry.name);
    const uploaded = this.resume();
    if (!source) return;
    const handleUnload = (e: Event): void => confirmUnload(e);
    addEventListener('beforeunload', handleUnload, { signal: this.removed.signal });
    void host.store.writeCopy(entry, source).then((isCopied) => (isCopied ? undefined : uploaded))
      .then(() => removeEventListener('beforeunload', handleUnload));
  }

  static attach(host: FileHost, source: File): DraftFile {
    const { name, type, size, lastModified } = source;
    return new DraftFile(host, { id: crypto.randomUUID(), name, type, size, lastModified }, source);
  }

  get state(): UploadState {
    if (this.finished) return 'complete';
    if (this.error) return 'failed';
    return this.upload?.state === 'waiting' ? 'waiting' : 'uploading';
  }

  /** The number of bytes that this tab knows to be uploaded. */
  get stored(): number {
    return this.upload?.stored ?? 0;
  }

  get attachment(): Attachment | undefined {
    return this.finished?.attachment;
  }

  /** Whether there is neither a copy nor an upload, so that the user must attach the file again. */
  get isLost(): boolean {
    return this.error === 'file_not_kept';
  }

  /** Resolves when the state is `complete` or `failed`. */
  async resume(): Promise<void> {
    this.error = '';
    this.host.changed();
    try {
      this.finished = await navigator.locks.request(`sotto-draft-file ${this.entry.id}`, { signal: this.removed.signal }, () => this.finishUpload());
    } catch (e) {
      this.error = failureOf(e).code;
    }
    this.host.changed();
  }

  renewExpiredUpload(): void {
    if (!this.finished || !isExpired(this.finished)) return;
    this.finished = null;
    void this.resume();
  }

  /** Stops an unfinished upload, and deletes the file from the store. */
  release(): void {
    this.stopUpload();
    void this.host.store.deleteFile(this.entry.id);
  }

  /** Also removes a finished upload from the appliance. */
  discard(): void {
    this.release();
    if (this.attachment) void this.host.files.discard(this.attachment);
  }

  stopUpload(): void {
    this.removed.abort();
    void this.upload?.cancel();
  }

  private async finishUpload(): Promise<FinishedUpload> {
    const { entry, host: { files, store }, removed: { signal } } = this;
    const earlier = await store.readUpload(entry);
    if (earlier && !isExpired(earlier)) return earlier;
    if (earlier) await files.discard(earlier.attachment);
    const source = this.source ?? await store.readCopy(entry);
    if (!source) throw new Failure('file_not_kept');
    signal.throwIfAborted();
    this.upload ??= files.upload(source);
    const finished = { attachment: await this.upload.finish(), finishedAt: Date.now() };
    signal.throwIfAborted();
    await store.writeUpload(entry, finished);
    this.upload = null;
    files.noteQueued([finished.attachment]);
    return finished;
  }
}
