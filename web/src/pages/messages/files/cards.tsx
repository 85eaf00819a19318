// The files of a message.

import './files.css';
import type { RefObject, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Attachment } from '../../../lib/messaging/attachment';
import { isDocument } from '../../../lib/messaging/documentpreview';
import type { Space } from '../../../lib/messaging/space';
import { Icon } from '../../../ui/components/icon';
import { amount } from '../../../ui/i18n';
import { m } from '../../../ui/text/messaging';
import { runAction, useMessaging, useSelector } from '../context';
import { DocumentPreview, ImagePreview } from './previews';
import { saveFile } from '../saving';

export function formatSize(bytes: number): string {
  const power = [1e3, 1e6, 1e9].filter((limit) => bytes >= limit * 0.9995).length;
  const value = bytes / 1000 ** power;
  return `${amount(value, power > 0 && value < 100 ? 1 : 0)} ${['B', 'kB', 'MB', 'GB'][power]}`;
}

/** Shortens the stem of a long name, never its extension. */
export function FileName({ name }: { name: string }): VNode {
  const dot = name.search(/\.[^.]{1,12}$/);
  const parts = dot > 0 ? [name.slice(0, dot), name.slice(dot)] : [name];
  return <strong class="msg-filename" title={name}>{parts.map((part) => <span>{part}</span>)}</strong>;
}

interface FileCardProps {
  /** Null if the account is not a member. */
  readonly space: Space | null;
  readonly file: Attachment;
  /** The files of a message that is not stored yet cannot be downloaded. */
  readonly stored: boolean;
}

export function FileCard({ space, file, stored }: FileCardProps): VNode {
  const card = useRef<HTMLDivElement>(null);
  const wasVisible = useWasVisible(card);
  const { received, toggleDownload } = useDownload(space, file);
  const isIdle = received === null;
  const size = formatSize(file.size);
  return (
    <div ref={card} class="msg-file" data-file={file.id}>
      <button type="button" disabled={!stored} data-action="download" onClick={() => void toggleDownload()}>
        {space && file.preview && <ImagePreview key={file.preview.id} space={space} preview={file.preview} load={wasVisible} />}
        <span class="msg-file-line">
          <Icon name="file" />
          <span class="msg-file-text"><FileName name={file.name} /><span class="help">{isIdle ? size : m('fileProgress', { done: formatSize(received), size })}</span></span>
          <span class="msg-file-action"><Icon name={isIdle ? 'download' : 'close'} /><span class="said">{m(isIdle ? 'download' : 'cancelDownload')}</span></span>
        </span>
      </button>
      {space && stored && wasVisible && isDocument(file) && <DocumentPreview space={space} file={file} />}
    </div>
  );
}

/** `received` counts bytes, and is null without a download. A download continues when its card is unmounted. */
function useDownload(space: Space | null, file: Attachment): { received: number | null; toggleDownload(): Promise<void> } {
  const messaging = useMessaging();
  const download = useRef<{ abort: AbortController; received: number } | null>(null);
  const toggleDownload = async (): Promise<void> => {
    if (download.current || !space) return download.current?.abort.abort();
    const progress = download.current = { abort: new AbortController(), received: 0 };
    const { signal } = progress.abort;
    messaging.changes.notify();
    const content = space.files.open(file).pipeThrough(new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
      transform(chunk, controller) {
        progress.received += chunk.length;
        messaging.changes.notify();
        controller.enqueue(chunk);
      },
    }));
    await runAction(messaging, saveFile(file, content, signal).catch((e: unknown) => { if (!signal.aborted) throw e; }));
    download.current = null;
    messaging.changes.notify();
  };
  return { received: useSelector(() => download.current?.received ?? null), toggleDownload };
}

function useWasVisible(element: RefObject<Element | null>): boolean {
  const [wasVisible, setWasVisible] = useState(false);
  useLayoutEffect(() => {
    if (wasVisible || !element.current) return;
    const observer = new IntersectionObserver((entries) => entries.some((entry) => entry.isIntersecting) && setWasVisible(true));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [wasVisible]);
  return wasVisible;
}
