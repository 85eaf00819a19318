// The files of a message.

import './files.css';
import type { RefObject, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { mayExport } from '../../../lib/account/restriction';
import type { Attachment } from '../../../lib/messaging/attachment';
import { isDocument } from '../../../lib/messaging/documentpreview';
import type { Space } from '../../../lib/messaging/space';
import { IconButton } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { Icon } from '../../../ui/components/icon';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { amount } from '../../../ui/i18n';
import { historyText } from '../../../ui/text/history';
import { m } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import { showDialog } from '../dialogs';
import { findFormat } from '../viewer/formats';
import { useDownload } from './download';
import { DocumentPreview, ImagePreview } from './previews';

const FileViewer = lazy(async () => (await import('../viewer/viewer')).FileViewer, ({ initial }) => <Dialog title={initial.name}><LoadError /></Dialog>);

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
  /** All files of the message, which the viewer steps through. */
  readonly files?: readonly Attachment[];
  /** The files of a message that is not stored yet cannot be downloaded. */
  readonly stored: boolean;
}

/** A click opens the viewer, or downloads a file that the viewer does not show. */
export function FileCard({ space, file, files = [file], stored }: FileCardProps): VNode {
  const messaging = useMessaging();
  const card = useRef<HTMLDivElement>(null);
  const wasVisible = useWasVisible(card);
  const { received, toggleDownload } = useDownload(space, file);
  const canDownload = useSelector(mayExport);
  const isIdle = received === null;
  const size = formatSize(file.size);
  const format = findFormat(file);
  const download = { icon: isIdle ? 'download' : 'close', label: m(isIdle ? 'download' : 'cancelDownload') } as const;
  const action = format ? 'view' : canDownload ? 'download' : undefined;
  const handleClick = (): void => {
    if (format && space) showDialog(messaging, <FileViewer space={space} files={files.filter(findFormat)} initial={file} />);
    else void toggleDownload();
  };
  return (
    <div ref={card} class="msg-file" data-file={file.id}>
      <div class="msg-file-card">
        <button type="button" disabled={!stored || !action} data-action={action} onClick={handleClick}>
          {space && file.preview && <ImagePreview key={file.preview.id} space={space} preview={file.preview} load={wasVisible} />}
          <span class="msg-file-line">
            <Icon name={format?.kind === 'video' ? 'play' : 'file'} />
            <span class="msg-file-text"><FileName name={file.name} /><span class="help">{isIdle ? size : m('fileProgress', { done: formatSize(received), size })}</span></span>
            <span class="msg-file-action">
              {action === 'download' && <Icon name={download.icon} />}
              {action && <span class="said">{format ? historyText('viewer.open') : download.label}</span>}
            </span>
          </span>
        </button>
        {format && canDownload && <IconButton {...download} action="download" disabled={!stored} onClick={() => void toggleDownload()} />}
      </div>
      {space && stored && wasVisible && isDocument(file) && <DocumentPreview space={space} file={file} />}
    </div>
  );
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
