// Previews of images and documents. One that fails is omitted; the download reports the reason.

import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Attachment, Preview } from '../../../lib/messaging/attachment';
import type { Space } from '../../../lib/messaging/space';
import { useEventListener } from '../../../ui/hooks';
import { m } from '../../../ui/text/messaging';

const previewBox = { width: 360, height: 240 };

/** Reserves the image's area, and fetches the image once `load` is set. */
export function ImagePreview({ space, preview, load }: { space: Space; preview: Preview; load: boolean }): VNode | null {
  const [blob, setBlob] = useState<Blob>();
  const [failed, setFailed] = useState(false);
  useEffect(() => {
    if (load) space.files.fetchPreview(preview).then(setBlob, () => setFailed(true));
  }, [load]);
  if (failed) return null;
  const { width, height } = preview;
  const scale = Math.min(1, previewBox.width / width, previewBox.height / height);
  return (
    <span class="msg-preview">
      <BlobImage blob={blob} alt="" width={Math.ceil(width * scale)} height={Math.ceil(height * scale)} style={{ aspectRatio: `${width} / ${height}` }} onError={() => setFailed(true)} />
    </span>
  );
}

/** Shows the pages as soon as the service has rendered them. */
export function DocumentPreview({ space, file }: { space: Space; file: Attachment }): VNode | null {
  const { documents } = space.files;
  const [pages, setPages] = useState<readonly Blob[] | null>([]); // null after a failure
  const fetchPages = (): void => void documents.fetchPages(file).catch(() => null).then((fetched) => setPages((shown) => (shown?.length ? shown : fetched)));
  useEffect(fetchPages, []);
  useEventListener(pages?.length === 0 ? documents : null, 'rendered', fetchPages);
  if (!pages?.length) return null;
  return (
    <details class="msg-pages">
      <summary>{m('documentPreview')}</summary>
      {pages.map((page, i) => <BlobImage blob={page} alt={m('documentPage', { page: i + 1 })} />)}
    </details>
  );
}

interface BlobImageProps {
  readonly blob: Blob | undefined;
  readonly alt: string;
  readonly width?: number;
  readonly height?: number;
  readonly style?: { aspectRatio: string };
  onError?(): void;
}

/** The URL is revoked once the image has loaded, so that it cannot be opened as a document. */
export function BlobImage({ blob, ...native }: BlobImageProps): VNode {
  const url = useMemo(() => blob && URL.createObjectURL(blob), [blob]);
  const revokeUrl = (): void => {
    if (url) URL.revokeObjectURL(url);
  };
  const handleError = (): void => {
    revokeUrl();
    native.onError?.();
  };
  useLayoutEffect(() => revokeUrl, [url]);
  return <img {...native} src={url} draggable={false} onLoad={revokeUrl} onError={handleError} />;
}
