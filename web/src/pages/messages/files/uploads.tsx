// The files of a draft, with the progress of their uploads.

import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { describeError, m } from '../../../ui/text/messaging';
import type { DraftFile } from '../composer/draftfile';
import { useSelector } from '../context';
import { FileName, formatSize } from './cards';

export function AttachButton({ onAttach }: { onAttach(files: File[]): void }): VNode {
  const picker = useRef<HTMLInputElement>(null);
  const handleChange = (input: HTMLInputElement): void => {
    onAttach([...input.files ?? []]);
    input.value = '';
  };
  return (
    <>
      <IconButton icon="attach" label={m('attach')} action="attach" onClick={() => picker.current?.click()} />
      <input ref={picker} type="file" multiple hidden onChange={(e) => handleChange(e.currentTarget)} />
    </>
  );
}

export function UploadList({ uploads, onRemove }: { uploads: readonly DraftFile[]; onRemove(upload: DraftFile): void }): VNode | null {
  if (uploads.length === 0) return null;
  return <ul class="msg-tray" aria-label={m('attachments')}>{uploads.map((upload) => <UploadRow key={upload} upload={upload} onRemove={() => onRemove(upload)} />)}</ul>;
}

function UploadRow({ upload, onRemove }: { upload: DraftFile; onRemove(): void }): VNode {
  const { name, entry: { size } } = upload;
  const { state, stored, error } = useSelector(() => ({ state: upload.state, stored: upload.stored, error: upload.error }));
  const failed = state === 'failed';
  const status = state === 'complete' ? formatSize(size) : m(state === 'waiting' ? 'uploadWaiting' : 'fileProgress', { done: formatSize(stored), size: formatSize(size) });
  const resumeUpload = (): void => void upload.resume();
  return (
    <li class="msg-file-line" data-state={state}>
      <Icon name="file" />
      <span class="msg-file-text">
        <FileName name={name} />
        {!failed && <span class="help">{status}</span>}
        {failed && <span role="alert">{describeError(error)}</span>}
        {!failed && state !== 'complete' && <progress aria-label={m('uploading', { name })} value={stored > 0 ? stored / size : undefined} />}
      </span>
      {failed && error !== 'file_too_large' && !upload.isLost && <Button small action="resume-upload" onClick={resumeUpload}>{m('retry')}</Button>}
      <IconButton icon="close" label={m('removeFile', { name })} action="cancel-upload" onClick={onRemove} />
    </li>
  );
}
