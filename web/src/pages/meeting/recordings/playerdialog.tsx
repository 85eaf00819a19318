import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import { playVideo } from '../../../lib/recordings/playback';
import type { EncryptedVideo } from '../../../lib/recordings/video';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useCloseWithList } from './editdialogs';
import type { EntryProps } from './editdialogs';

export function PlayerDialog({ item, title }: EntryProps): VNode {
  useCloseWithList(item.list);
  const openVideo = (signal: AbortSignal): Promise<EncryptedVideo> => item.list.library.openVideo(item.entry, false, signal);
  return <Dialog name="recording-player" title={title}><RecordingPlayer openVideo={openVideo} title={title} /></Dialog>;
}

/** Decrypts and plays a recording. A retry continues at the same position. */
export function RecordingPlayer({ openVideo, title }: { openVideo: (signal: AbortSignal) => Promise<EncryptedVideo>; title: string }): VNode {
  const ref = useRef<HTMLVideoElement>(null);
  const [{ attempt, error }, setPlayback] = useState({ attempt: 0, error: '' });
  useLayoutEffect(() => {
    const video = ref.current!;
    const controller = new AbortController();
    const { signal } = controller;
    openVideo(signal)
      .then((source) => playVideo(video, source, video.currentTime, signal))
      .catch((e: unknown) => signal.aborted || setPlayback({ attempt, error: failureOf(e).code }));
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
      {/* The browser cannot save a MediaSource. */}
      <video ref={ref} aria-label={title} controls controlslist="nodownload" autoplay playsInline />
    </>
  );
}
