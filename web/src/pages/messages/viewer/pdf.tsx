// The pages of a PDF document. Only those near the visible area are drawn.

import type { PDFDocumentProxy, PDFPageProxy } from 'pdfjs-dist';
import type { RefObject, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { historyText } from '../../../ui/text/history';
import { m } from '../../../ui/text/messaging';
import { drawPage, openDocument } from './pdfengine';

const maxPages = 2000;

function measureAspect(page: PDFPageProxy): number {
  const { width, height } = page.getViewport({ scale: 1 });
  return width / height;
}

export function PdfDocument({ blob, onError }: { blob: Blob; onError(): void }): VNode {
  const [opened, setOpened] = useState<{ pdf: PDFDocumentProxy; aspect: number }>();
  const [password, setPassword] = useState('');
  const [refused, setRefused] = useState<string | null>(null);
  useEffect(() => {
    const abort = new AbortController();
    openDocument(blob, password, abort.signal).then(async (pdf) => setOpened({ pdf, aspect: measureAspect(await pdf.getPage(1)) })).catch((e: Error) => {
      if (e.name === 'PasswordException') setRefused(password);
      else if (!abort.signal.aborted) onError();
    });
    return () => abort.abort();
  }, [blob, password]);
  if (!opened) return refused === null ? <p class="file-status">{m('loading')}</p> : <PasswordForm isWrong={refused !== ''} onSubmit={setPassword} />;
  const { numPages } = opened.pdf;
  return (
    <div class="pdf-pages">
      {Array.from({ length: Math.min(numPages, maxPages) }, (_, i) => <PdfPage {...opened} number={i + 1} />)}
      {numPages > maxPages && <p>{historyText('viewer.morePages', { count: maxPages })}</p>}
    </div>
  );
}

function PasswordForm({ isWrong, onSubmit }: { isWrong: boolean; onSubmit(password: string): void }): VNode {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  return (
    <form class="file-status" onSubmit={(e) => { e.preventDefault(); onSubmit(input.current?.value ?? ''); }}>
      <label>{historyText('viewer.password')}<input ref={input} class="input" type="password" autocomplete="off" /></label>
      {isWrong && <p role="alert">{historyText('viewer.wrongPassword')}</p>}
      <Button type="submit" variant="primary">{historyText('viewer.open')}</Button>
    </form>
  );
}

/** `aspect` reserves the page's area until its own size is known. */
function PdfPage({ pdf, aspect, number }: { pdf: PDFDocumentProxy; aspect: number; number: number }): VNode {
  const sheet = useRef<HTMLDivElement>(null);
  const width = useWidthIfNear(sheet);
  const [ownAspect, setOwnAspect] = useState(aspect);
  useEffect(() => {
    const target = sheet.current!;
    if (!width) return target.replaceChildren();
    const abort = new AbortController();
    pdf.getPage(number).then((page) => {
      setOwnAspect(measureAspect(page));
      return drawPage(page, target, abort.signal);
    }).catch(() => abort.signal.aborted || target.replaceChildren(historyText('viewer.pageFailed')));
    return () => abort.abort();
  }, [width]);
  return (
    <figure>
      <div ref={sheet} class="pdf-page" style={{ aspectRatio: String(ownAspect) }} />
      <figcaption>{historyText('viewer.page', { number, count: pdf.numPages })}</figcaption>
    </figure>
  );
}

/** Returns 0 while the element is more than a screen away. */
function useWidthIfNear(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const target = element.current!;
    const size = new ResizeObserver(() => setWidth(target.clientWidth));
    const position = new IntersectionObserver((entries) => {
      if (entries.at(-1)?.isIntersecting) return size.observe(target);
      size.disconnect();
      setWidth(0);
    }, { root: target.closest('.file-stage'), rootMargin: '100%' });
    position.observe(target);
    return () => {
      size.disconnect();
      position.disconnect();
    };
  }, []);
  return width;
}
