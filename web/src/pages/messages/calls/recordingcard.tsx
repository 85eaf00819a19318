import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { post } from '../../../lib/api';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { c } from '../../../ui/text/calls';
import { libraryPath } from '../../meeting/recordings/api';
import type { Entry } from '../../meeting/recordings/api';
import { Poll } from '../../meeting/recordings/poll';
import { formatLength } from './summary';

type Status = Entry['state'] | 'loading' | 'gone' | 'unreachable';

const pollMs = 8000;

/** Polls until the video has been made. */
function useStatus(id: string): { status: Status; seconds: number } {
  const [known, setKnown] = useState({ status: 'loading' as Status, seconds: 0 });
  useLayoutEffect(() => {
    const poll: Poll<Entry> = new Poll(() => post<Entry>(`${libraryPath}/${id}/describe`, {}), () => {
      const status = poll.error === 'not_found' ? 'gone' : poll.result?.state ?? 'unreachable';
      setKnown({ status, seconds: poll.result?.seconds ?? 0 });
      return ['recording', 'preparing', 'unreachable'].includes(status);
    }, pollMs);
    void poll.refresh();
    return () => poll.stop();
  }, [id]);
  return known;
}

export function RecordingCard({ id, fileKey }: { id: string; fileKey: string }): VNode {
  const { status, seconds } = useStatus(id);
  const play = async (): Promise<void> => {
    const { playPostedRecording } = await import('../../meeting/recordings/postedplayer');
    playPostedRecording(c('recordingTitle'), id, fileKey, seconds);
  };
  return (
    <div class="call-card" data-recording={status}>
      <span class="call-icon"><Icon name="record" /></span>
      <span class="call-lines">
        <strong>{c('recordingTitle')}</strong>
        <span class="help">{status === 'ready' ? formatLength(seconds) : c.value('video', status)}</span>
      </span>
      {status === 'ready' && <Button small variant="primary" icon="play" action="play-recording" onClick={play}>{c('play')}</Button>}
    </div>
  );
}
