// The row of a recording that has no file key.

import type { VNode } from 'preact';
import { mayExport } from '../../../lib/account/restriction';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/text/recordinglist';
import { deleteRecording } from './library';
import type { Recording } from './api';
import { DeleteDialog, DialogButton, TransferDialog } from './editdialogs';
import { formatDate, formatExtent } from './format';
import type { ListModel } from './listmodel';

export function RecordingRow({ list, recording }: { list: ListModel; recording: Recording }): VNode {
  const { id, video, running, owned } = recording;
  const title = formatDate(recording.started);
  const note = describeVideo(recording);
  const preparing = video.state === 'preparing';
  return (
    <li>
      <div><strong>{title}</strong><span class="help">{formatExtent(recording.seconds, video.bytes ?? recording.bytes)}</span></div>
      <p class="help" role="status" hidden={!note}>{note}</p>
      <div class="row">
        {mayExport() && video.state !== 'unavailable' && (
          <Button small variant="primary" action="download-video" disabled={preparing} onClick={() => void list.requestVideo(recording)}>
            {preparing && <span class="spinner" />}
            {t(preparing ? 'recordings.preparing' : video.state === 'failed' ? 'over.retry' : 'recordings.video')}
          </Button>
        )}
        {mayExport() && !running && <Button small action="download-tracks" onClick={() => list.downloadFile(recording.archiveUrl)}>{t('recordings.tracks')}</Button>}
        {!running && owned && (
          <>
            <DialogButton action="transfer" label={t('library.transfer')}>
              <TransferDialog list={list} title={title} onTransfer={(email) => list.library.transferWithoutKey(id, email)} />
            </DialogButton>
            <DialogButton action="delete" label={t('library.delete')}><DeleteDialog list={list} title={title} onDelete={() => deleteRecording(id)} /></DialogButton>
          </>
        )}
      </div>
    </li>
  );
}

function describeVideo({ video: { state, reason }, encrypted, incomplete }: Recording): string {
  return [
    reason && t(`recordings.reason.${reason}`),
    state === 'preparing' && t('recordings.wait'),
    encrypted && !reason && t('recordings.unreadable'),
    incomplete && t('recordings.incomplete'),
  ].filter(Boolean).join(' ');
}
