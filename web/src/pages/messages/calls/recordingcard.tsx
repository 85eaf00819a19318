import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { hasCode, isTransient, retry } from '../../../lib/messaging/transport';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { c } from '../../../ui/text/calls';
import { describeRecording } from '../../meeting/recordings/api';
import type { Entry } from '../../meeting/recordings/api';
import { Poll } from '../../meeting/recordings/poll';
import { useMessaging } from '../context';
import { isReadOnly } from '../permissions';
import { getPhone } from './phone';
import { formatLength } from './summary';

type Status = Entry['state'] | 'loading' | 'gone' | 'unreachable';

const pollMs = 8000;

/** Polls until the video has been made. */
function useStatus(id: string): { status: Status; seconds: number } {
  const [known, setKnown] = useState({ status: 'loading' as Status, seconds: 0 });
  useLayoutEffect(() => {
    const poll: Poll<Entry> = new Poll(() => describeRecording(id), () => {
      const status = poll.error === 'not_found' ? 'gone' : poll.result?.state ?? 'unreachable';
      setKnown({ status, seconds: poll.result?.seconds ?? 0 });
      return ['recording', 'preparing', 'unreachable'].includes(status);
    }, pollMs);
    void poll.refresh();
    return () => poll.stop();
  }, [id]);
  return known;
}

interface Props { readonly space: Space; readonly message: Message; readonly id: string; readonly fileKey: string }

/** The recordings whose transcript this page has posted, or is posting. */
const copied = new Set<string>();

/** The card's sender posts a transcript that no browser of the call has posted. Reports a refusal. */
function useTranscriptCopy({ space, message, id }: Props, status: Status): boolean {
  const { client } = useMessaging();
  const [isRefused, setRefused] = useState(false);
  useLayoutEffect(() => {
    if (message.sender !== client.account || isReadOnly(space) || copied.has(id) || !['preparing', 'ready', 'failed'].includes(status)) return;
    copied.add(id);
    retry(() => getPhone(client).chats.transcripts.postCopy(space, message)).catch((e: unknown) => {
      copied.delete(id);
      setRefused(!isTransient(e) && !hasCode(e, 'not_found'));
    });
  }, [id, status]);
  return isRefused;
}

export function RecordingCard(props: Props): VNode {
  const { id, fileKey } = props;
  const { status, seconds } = useStatus(id);
  const isCopyRefused = useTranscriptCopy(props, status);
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
        {isCopyRefused && <span class="help warn">{c('transcriptNotPosted')}</span>}
      </span>
      {status === 'ready' && <Button small variant="primary" icon="play" action="play-recording" onClick={play}>{c('play')}</Button>}
    </div>
  );
}
