import './recordings.css';
import type { VNode } from 'preact';
import { Dialog } from '../../../ui/components/dialog';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';
import { RecordingList, useRecordings } from './recordinglist';

/** Lists the recordings of the current room, or on the start screen those of all rooms. */
export function RecordingsDialog({ app, state }: ViewProps): VNode | null {
  const model = useRecordings(app, state.room);
  if (state.dialog !== 'recordings') return null;
  return <Dialog name="recordings" title={t('recordings.title')} onClose={() => app.dialog('')}><RecordingList model={model} /></Dialog>;
}
