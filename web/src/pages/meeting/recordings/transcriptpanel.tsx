// The transcript beside a recording's video.

import type { RefObject, VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Bytes } from '../../../lib/account/bytes';
import { mayExport } from '../../../lib/account/restriction';
import { sanitizeName } from '../../../lib/messaging/attachment';
import { hasCode, retry } from '../../../lib/messaging/transport';
import { escapeCueText, formatOffset, formatWebVTT, openTranscript } from '../../../lib/recordings/transcript';
import type { Cue, Transcript } from '../../../lib/recordings/transcript';
import { Button } from '../../../ui/components/button';
import { TextField } from '../../../ui/components/fields';
import { nameSpeaker, t } from '../../../ui/text/captions';
import { saveFile } from '../../messages/saving';
import { fetchTranscript } from './api';

interface Props {
  readonly id: string;
  /** Absent for an unencrypted recording. */
  readonly getFileKey?: () => Promise<Bytes>;
  readonly title: string;
  readonly video: RefObject<HTMLVideoElement | null>;
}

const foldText = (text: string): string => text.normalize('NFKC').toLowerCase();

function addCaptionTrack(video: HTMLVideoElement, cues: readonly Cue[]): void {
  const track = video.addTextTrack('captions', t('captions.title'), cues[0]?.language);
  for (const cue of cues) track.addCue(new VTTCue(cue.start / 1000, cue.end / 1000, escapeCueText(`${nameSpeaker(cue)}: ${cue.text}`)));
  track.mode = 'showing';
}

function saveTranscript(title: string, cues: readonly Cue[]): Promise<void> {
  const file = new Blob([formatWebVTT(cues, nameSpeaker)]);
  return saveFile({ name: sanitizeName(`${title}.vtt`), size: file.size }, file.stream(), new AbortController().signal);
}

/** Renders nothing for a recording without captions. */
export function TranscriptPanel({ id, getFileKey, title, video }: Props): VNode | null {
  const [transcript, setTranscript] = useState<Transcript | 'failed' | null>(null);
  const [query, setQuery] = useState('');
  useLayoutEffect(() => {
    retry(() => fetchTranscript(id)).then(async (stored) => {
      if (stored.lines.length === 0) return;
      const opened = await openTranscript(stored, await getFileKey?.() ?? null);
      if (video.current) addCaptionTrack(video.current, opened.cues);
      setTranscript(opened);
    }).catch((e: unknown) => hasCode(e, 'not_found') || setTranscript('failed'));
  }, [id]);
  if (!transcript) return null;
  if (transcript === 'failed') return <p class="help warn">{t('transcript.failed')}</p>;
  const matches = transcript.cues.filter(({ name, text }) => foldText(`${name} ${text}`).includes(foldText(query.trim())));
  return (
    <section class="transcript" aria-label={t('transcript.title')}>
      <TextField label={t('transcript.find')} value={query} onChange={setQuery} />
      <ol>
        {matches.map((cue) => (
          <li>
            <button type="button" onClick={() => { video.current!.currentTime = cue.start / 1000; }}>
              <span class="help">{formatOffset(cue.start)} <bdi>{nameSpeaker(cue)}</bdi></span>
              <span lang={cue.language} dir="auto">{cue.text}</span>
            </button>
          </li>
        ))}
        {matches.length === 0 && <li class="help">{t('transcript.noMatch')}</li>}
      </ol>
      <p class="help">{t(transcript.isComplete ? 'transcript.note' : 'transcript.incomplete')}</p>
      {mayExport() && <Button small action="download-transcript" onClick={() => saveTranscript(title, transcript.cues)}>{t('transcript.download')}</Button>}
    </section>
  );
}
