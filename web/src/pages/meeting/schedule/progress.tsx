import type { VNode } from 'preact';
import { post } from '../../../lib/api';
import type { MeetingProgress } from '../../../lib/wire';
import { Notice } from '../../../ui/components/feedback';
import { t } from '../../../ui/text/schedule';

/** Reports whether anyone is in a scheduled meeting or waits for it. A failure must not prevent the cancellation, and reads as false. */
export function isInProgress(room: string, hostToken?: string): Promise<boolean> {
  return post<MeetingProgress>(`/api/v1/meetings/${room}/schedule/progress`, { hostToken }).then(({ inProgress }) => inProgress, () => false);
}

/** What a cancellation does to a meeting that is in progress. */
export function ProgressWarning(): VNode {
  return <Notice tone="danger" title={t('cancel.inProgress')}><span>{t('cancel.inProgress.help')}</span></Notice>;
}
