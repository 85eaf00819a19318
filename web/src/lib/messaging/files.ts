// The files of one space.

import { Failure } from '../api';
import { countChunks, maxPreviewPixels } from './attachment';
import type { Attachment, Preview, StoredFile } from './attachment';
import { Chunks } from './chunks';
import { DocumentPreviews } from './documentpreview';
import { measureJpeg, previewType } from './preview';
import type { Services } from './services';
import { Upload } from './upload';
import type { UploadHost } from './upload';
import { UploadLog } from './uploadlog';
import { resourceOf } from './wire';
import type * as wire from './wire';
import type { Writer } from './writer';

const maxCachedPreviews = 50;
const previewTimeoutMs = 300_000;

/** Uploads and downloads. Both hold one chunk of 4 MiB at a time, and outlast a loss of the connection. */
export class Files {
  /** @internal */
  readonly documents: DocumentPreviews;
  private readonly host: UploadHost;
  private readonly previews = new Map<string, Blob>();

  /** @internal */
  constructor({ backend, transport, changed }: Services, space: wire.Space, writer: Writer) {
    this.documents = new DocumentPreviews(transport, space.id);
    this.host = {
      changed, chunks: new Chunks(transport, space.id), log: new UploadLog(backend, writer, resourceOf(space)), cachePreview: (id, image) => this.cachePreview(id, image),
    };
  }

  /** Starts to encrypt and store a file, or resumes its upload from before a reload. Send it within 24 hours. */
  upload(file: File): Upload {
    return new Upload(this.host, file);
  }

  /** Returns the authenticated content of a file. The stream fails with `file_damaged` if the stored file was modified. */
  open(file: StoredFile): ReadableStream<Uint8Array<ArrayBuffer>> {
    const abort = new AbortController();
    let index = 0;
    return new ReadableStream({
      pull: async (controller) => {
        controller.enqueue(await this.host.chunks.fetch(file, index, abort));
        if (++index === countChunks(file.size)) controller.close();
      },
      cancel: () => abort.abort(),
    }, { highWaterMark: 0 });
  }

  /** Returns a preview as a JPEG image of bounded size, which is safe to show in an `img` element. */
  async fetchPreview(preview: Preview): Promise<Blob> {
    const cached = this.previews.get(preview.id);
    if (cached) return cached;
    const data = await this.host.chunks.fetch(preview, 0, { signal: AbortSignal.timeout(previewTimeoutMs) });
    const dimensions = measureJpeg(data);
    if (!dimensions || Math.max(dimensions.width, dimensions.height) > maxPreviewPixels) throw new Failure('file_damaged', 'the preview is not a small JPEG image');
    const image = new Blob([data], { type: previewType });
    this.cachePreview(preview.id, image);
    return image;
  }

  /** Returns the first pages of a document as JPEG images; none until the organization's preview service has rendered it. */
  fetchDocumentPreview(file: Attachment): Promise<Blob[]> {
    return this.documents.fetchPages(file);
  }

  /** @internal Keeps a later upload of the same file from resuming one that a message is about to claim. */
  noteQueued(files: readonly Attachment[] = []): void {
    for (const file of files) this.host.log.remove(file);
  }

  /** @internal Removes a finished upload, unless a message has claimed it. */
  async discard(file: Attachment): Promise<void> {
    for (const part of [file, file.preview]) if (part) await this.host.chunks.discard(part);
  }

  private cachePreview(id: string, image: Blob): void {
    const [oldest] = this.previews.set(id, image).keys();
    if (oldest && this.previews.size > maxCachedPreviews) this.previews.delete(oldest);
  }
}
