import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Bytes } from '../../../lib/account/bytes';
import { failureOf } from '../../../lib/api';
import { playVideo } from '../../../lib/recordings/playback';
import type { EncryptedVideo } from '../../../lib/recordings/video';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorNotice } from '../../../ui/components/feedback';
import { t } from '../../../ui/text/recordinglist';
import { useCloseWithList } from './editdialogs';
import type { RecordingProps } from './editdialogs';
import { playKeyless } from './keyless';
import { TranscriptPanel } from './transcriptpanel';

/** The ID of a recording without a file key, or an encrypted recording. */
type Source = string | { readonly id: string; readonly getFileKey: () => Promise<Bytes>; readonly openVideo: (signal: AbortSignal) => Promise<EncryptedVideo> };

export function PlayerDialog({ list, title, source }: RecordingProps & { source: Source }): VNode {
  useCloseWithList(list);
  return <Dialog name="recording-player" title={title}><RecordingPlayer source={source} title={title} /></Dialog>;
}

/** Plays a recording. A retry continues at the same position. */
export function RecordingPlayer({ source, title }: { source: Source; title: string }): VNode {
  const ref = useRef<HTMLVideoElement>(null);
  const [{ attempt, error }, setPlayback] = useState({ attempt: 0, error: '' });
  const [waiting, setWaiting] = useState(false);
  useLayoutEffect(() => {
    const video = ref.current!;
    const controller = new AbortController();
    const { signal } = controller;
    const playback = typeof source === 'string'
      ? playKeyless(source, video, signal, setWaiting)
      : source.openVideo(signal).then((opened) => playVideo(video, opened, video.currentTime, signal));
    playback.catch((e: unknown) => signal.aborted || setPlayback({ attempt, error: failureOf(e).code }));
    return () => controller.abort();
  }, [attempt]);
  useLayoutEffect(() => {
    const video = ref.current!;
    return () => {
      video.removeAttribute('src');
      video.load(); // releases the decrypted media
    };
  }, []);
  return (
    <>
      <ErrorNotice error={error} onRetry={() => setPlayback({ attempt: attempt + 1, error: '' })} />
      <p class="help" role="status" hidden={!waiting}>{waiting && t('recordings.wait')}</p>
      <div class="recording-view">
        {/* The browser cannot save a MediaSource, and the device policy decides on other downloads. */}
        <video ref={ref} aria-label={title} controls controlslist="nodownload" autoplay playsInline />
        <TranscriptPanel {...typeof source === 'string' ? { id: source } : source} title={title} video={ref} />
      </div>
    </>
  );
}
