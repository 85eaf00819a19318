// PDF.js, without its scripting, forms and links. It parses in a worker, and draws on a canvas.

import './pdfpolyfills';
import type * as PdfJs from 'pdfjs-dist';
import libraryUrl from 'pdfjs-dist/legacy/build/pdf.min.mjs?url';
import workerUrl from './pdfworker?worker&url';

/** Safari on iOS refuses a larger canvas. */
const maxCanvasPixels = 16e6;
const maxCanvasSide = 16_000;

/** Character maps for CJK fonts that are not embedded, symbol fonts, and the decoders of scanned pages. */
const resources = import.meta.glob<string>([
  '/node_modules/pdfjs-dist/cmaps/*.bcmap',
  '/node_modules/pdfjs-dist/standard_fonts/Foxit{Symbol,Dingbats}.pfb',
  '/node_modules/pdfjs-dist/wasm/{jbig2,openjpeg}.wasm',
], { eager: true, exhaustive: true, query: '?url', import: 'default' });

/** A document can cause requests only for the files of the build. */
class BinaryDataFactory {
  async fetch({ filename }: { filename: string }): Promise<Uint8Array> {
    const url = Object.entries(resources).find(([path]) => path.endsWith(`/${filename}`))?.[1];
    const response = url ? await fetch(url) : null;
    if (!response?.ok) throw new Error(`pdf: load resource ${filename}`);
    return new Uint8Array(await response.arrayBuffer());
  }
}

const library = await import(/* @vite-ignore */ libraryUrl) as typeof PdfJs;
library.GlobalWorkerOptions.workerSrc = workerUrl;

/** The document and its worker last until the signal aborts. It fails with `PasswordException` for a wrong password. */
export async function openDocument(blob: Blob, password: string, signal: AbortSignal): Promise<PdfJs.PDFDocumentProxy> {
  const data = await blob.arrayBuffer();
  signal.throwIfAborted();
  const worker = new library.PDFWorker();
  const task = library.getDocument({ data, password, worker, BinaryDataFactory, useWorkerFetch: false, enableXfa: false, verbosity: 0 });
  signal.addEventListener('abort', () => {
    task.destroy().catch(() => undefined);
    setTimeout(() => worker.destroy(), 1000); // also if a hostile document keeps it from answering
  });
  return task.promise;
}

/** Fills an element with a page's image, and with its text for selection and screen readers. */
export async function drawPage(page: PdfJs.PDFPageProxy, target: HTMLElement, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const { width, height } = page.getViewport({ scale: 1 });
  const scale = target.clientWidth / width;
  const maxScale = Math.min(Math.sqrt(maxCanvasPixels / (width * height)), maxCanvasSide / Math.max(width, height));
  const viewport = page.getViewport({ scale: Math.min(scale * devicePixelRatio, maxScale) });
  const canvas = Object.assign(document.createElement('canvas'), { width: Math.ceil(viewport.width), height: Math.ceil(viewport.height) });
  const container = Object.assign(document.createElement('div'), { className: 'pdf-text' });
  container.style.setProperty('--total-scale-factor', String(scale * page.userUnit));
  const image = page.render({ canvas, viewport });
  const text = new library.TextLayer({ container, textContentSource: page.streamTextContent(), viewport: page.getViewport({ scale }) });
  signal.addEventListener('abort', () => {
    image.cancel();
    text.cancel();
    page.cleanup();
  });
  await Promise.all([image.promise, text.render()]);
  if (!signal.aborted) target.replaceChildren(canvas, container);
}
