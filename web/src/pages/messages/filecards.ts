// The files of a message: a card for each, with the preview of an image.

import { amount, raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import type { Attachment, Preview } from '../../lib/messaging/attachment';
import { isDocument } from '../../lib/messaging/documentpreview';
import type { Content } from '../../lib/messaging/message';
import type { Space } from '../../lib/messaging/space';
import { perform } from './context';
import type { Context } from './context';
import { attachDocumentPreview } from './documentpreview';
import { saveFile } from './saving';
import './files.css';

const previewBox = { width: 360, height: 240 };

export function formatSize(bytes: number): Text {
  const power = [1e3, 1e6, 1e9].filter((limit) => bytes >= limit * 0.9995).length;
  const value = bytes / 1000 ** power;
  return raw(`${amount(value, power > 0 && value < 100 ? 1 : 0)} ${['B', 'kB', 'MB', 'GB'][power]}`);
}

/** Shortens the stem of a long name, never its extension. */
export function renderFileName(name: string): HTMLElement {
  const dot = name.search(/\.[^.]{1,12}$/);
  const parts = dot > 0 ? [name.slice(0, dot), name.slice(dot)] : [name];
  return h('strong', { class: 'msg-filename', title: raw(name) }, ...parts.map((part) => h('span', {}, raw(part))));
}

/** The files of a message that is not stored yet cannot be downloaded. */
export function renderFiles(context: Context, space: Space | null, { files = [] }: Content, stored: boolean): HTMLElement[] {
  return files.length > 0 ? [h('div', { class: 'msg-files' }, ...files.map((file) => renderCard(context, space, file, stored)))] : [];
}

function renderCard(context: Context, space: Space | null, file: Attachment, stored: boolean): HTMLElement {
  const status = h('span', { class: 'help' });
  const glyph = h('span', { class: 'msg-file-action' });
  const button = h('button', { type: 'button', disabled: !stored, data: { action: 'download' } },
    space !== null && file.preview !== undefined && renderPreview(space, file.preview),
    h('span', { class: 'msg-file-line' }, icon('file'), h('span', { class: 'msg-file-text' }, renderFileName(file.name), status), glyph));
  let download: AbortController | null = null;
  const draw = (received = 0): void => {
    setText(status, download ? m('fileProgress', { done: formatSize(received), size: formatSize(file.size) }) : formatSize(file.size));
    glyph.replaceChildren(icon(download ? 'close' : 'download'), h('span', { class: 'said' }, m(download ? 'cancelDownload' : 'download')));
  };
  button.addEventListener('click', () => {
    if (download || !space) return download?.abort();
    const { signal } = download = new AbortController();
    let received = 0;
    draw();
    const content = space.files.open(file).pipeThrough(new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
      transform(chunk, controller) {
        draw(received += chunk.length);
        controller.enqueue(chunk);
      },
    }));
    void perform(context, saveFile(file, content, signal).catch((e: unknown) => { if (!signal.aborted) throw e; })).then(() => {
      download = null;
      draw();
    });
  });
  draw();
  const card = h('div', { class: 'msg-file', data: { file: file.id } }, button);
  if (space && stored && isDocument(file)) attachDocumentPreview(card, space, file);
  return card;
}

/** Reserves the image's place, and fetches it when it comes into view. */
function renderPreview(space: Space, preview: Preview): HTMLElement {
  const scale = Math.min(1, previewBox.width / preview.width, previewBox.height / preview.height);
  const image = Object.assign(h('img'), { alt: '', width: Math.ceil(preview.width * scale), height: Math.ceil(preview.height * scale), draggable: false });
  image.style.aspectRatio = `${preview.width} / ${preview.height}`; // also before it has loaded
  const frame = h('span', { class: 'msg-preview' }, image);
  const show = async (): Promise<void> => {
    const url = URL.createObjectURL(await space.files.fetchPreview(preview));
    image.src = url;
    await image.decode().finally(() => URL.revokeObjectURL(url));
  };
  const observer = new IntersectionObserver((entries) => {
    if (!entries.some((entry) => entry.isIntersecting)) return;
    observer.disconnect();
    show().catch(() => frame.remove()); // the download reports the reason
  });
  observer.observe(frame);
  return frame;
}
