// The pages of a document, below its card.

import { m } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import type { Attachment } from '../../lib/messaging/attachment';
import type { Space } from '../../lib/messaging/space';

function renderPage(page: Blob, index: number): HTMLElement {
  const image = Object.assign(h('img'), { alt: m('documentPage', { page: index + 1 }), src: URL.createObjectURL(page), draggable: false });
  image.onload = image.onerror = () => URL.revokeObjectURL(image.src);
  return image;
}

/** Fetches the preview when the card comes into view, or once the service has rendered it. */
export function attachDocumentPreview(card: HTMLElement, space: Space, file: Attachment): void {
  const previews = space.files.documents;
  const done = new AbortController();
  const show = async (): Promise<void> => {
    const pages = card.isConnected ? await previews.fetchPages(file).catch(() => null) : null; // the download reports the reason
    if (done.signal.aborted || pages?.length === 0) return;
    done.abort();
    if (pages) card.append(h('details', { class: 'msg-pages' }, h('summary', {}, m('documentPreview')), ...pages.map(renderPage)));
  };
  const observer = new IntersectionObserver((entries) => {
    if (!entries.some((entry) => entry.isIntersecting)) return;
    observer.disconnect();
    previews.addEventListener('rendered', () => void show(), { signal: done.signal });
    void show();
  });
  observer.observe(card);
}
