// The page images that the preview service makes of documents (docs/reference/compliance.md#previews).

import { fromBase64 } from '../account/bytes';
import { Failure } from '../api';
import type { Messaging } from '../schema';
import { maxPreviewPixels } from './attachment';
import type { Attachment } from './attachment';
import { deriveContentKey, open } from './envelope';
import { measureJpeg, previewType } from './preview';
import type { Services } from './services';

const maxPages = 3;
const maxCachedDocuments = 20;

export const isDocument = ({ name }: Attachment): boolean => /\.(pdf|docx?|odt|rtf|xlsx?|ods|pptx?|odp)$/i.test(name);

/** The previews of the documents of one space. */
export class DocumentPreviews extends EventTarget {
  private readonly transport: Services['transport'];
  private readonly space: string;
  private readonly cache = new Map<string, Blob[]>();

  constructor(transport: Services['transport'], space: string) {
    super();
    this.transport = transport;
    this.space = space;
  }

  /** Tells the listeners of `rendered` that a document has got its preview. */
  noteRendered(): void {
    this.dispatchEvent(new Event('rendered'));
  }

  async fetchPages(file: Attachment): Promise<Blob[]> {
    const cached = this.cache.get(file.id);
    if (cached) return cached;
    const key = await deriveContentKey(await crypto.subtle.importKey('raw', fromBase64(file.key), 'HKDF', false, ['deriveKey']));
    const images: Blob[] = [];
    for (let pages = 1; images.length < Math.min(pages, maxPages);) {
      const { data } = await this.transport.call<Messaging['PreviewPage']>('GET', `/spaces/${this.space}/files/${file.id}/previews/${images.length}`);
      if (!data) return [];
      const page = await open(key, { purpose: 'preview', resource: '', key: '', sender: '', message: file.id, thread: images.length }, data);
      const image = fromBase64(typeof page?.image === 'string' ? page.image : '');
      const size = measureJpeg(image);
      if (!size || Math.max(size.width, size.height) > maxPreviewPixels) throw new Failure('file_damaged', 'the preview is not a small JPEG image');
      images.push(new Blob([image], { type: previewType }));
      pages = Number(page?.pages);
    }
    const [oldest] = this.cache.set(file.id, images).keys();
    if (oldest && this.cache.size > maxCachedDocuments) this.cache.delete(oldest);
    return images;
  }
}
