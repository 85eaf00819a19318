// Plays, renames and shares the recordings that have no file key (docs/reference/recording-format.md#recordings-without-a-file-key).

import { Failure } from '../../../lib/api';
import { hasCode, retry } from '../../../lib/messaging/transport';
import { cleanTitle } from '../schedule/accountschedule';
import { libraryPath } from './api';
import type { Entry } from './api';
import { callEntry, explainRefusal } from './library';

const pollMs = 2000;

const request = <T = void>(id: string, action: string, body?: object): Promise<T> => retry(() => callEntry<T>(id, action, body)).catch(explainRefusal);

export const renameKeyless = (id: string, title: string): Promise<void> => request(id, 'rename', { title: cleanTitle(title) });

export const unshareKeyless = (id: string, account: string): Promise<void> => request(id, 'unshare', { account });

export async function shareKeyless(id: string, account: string): Promise<void> {
  await request(id, 'share', { account }).catch((e: unknown) => { throw hasCode(e, 'conflict') ? new Failure('recording_shares') : e; });
}

/** Returns the URL of the video. It calls `onWait` if the server must make the video first. */
export async function openKeyless(id: string, download: boolean, signal: AbortSignal, onWait?: () => void): Promise<string> {
  const open = (): Promise<{ ticket: string }> => request(id, 'open', { download });
  const { ticket } = await open().catch(async (e: unknown) => {
    if (!hasCode(e, 'conflict')) throw e;
    onWait?.();
    await waitForVideo(id, signal);
    return open();
  });
  signal.throwIfAborted();
  return `${libraryPath}/${encodeURIComponent(id)}/video?ticket=${encodeURIComponent(ticket)}`;
}

async function waitForVideo(id: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, pollMs));
    signal.throwIfAborted();
    const { state } = await request<Pick<Entry, 'state'>>(id, 'describe');
    if (state === 'ready') return;
    if (state === 'failed') throw new Failure('recording_no_video');
  }
}

/** Plays from the element's current position. It settles only if playback fails. */
export async function playKeyless(id: string, video: HTMLVideoElement, signal: AbortSignal, setWaiting: (waiting: boolean) => void): Promise<void> {
  const { currentTime } = video;
  video.src = await openKeyless(id, false, signal, () => setWaiting(true)).finally(() => setWaiting(false));
  video.currentTime = currentTime;
  await new Promise((resolve) => video.addEventListener('error', resolve, { signal }));
  await request(id, 'describe'); // the element does not report why a request was refused
  throw new Failure(video.canPlayType('video/mp4; codecs="avc1.42E01E, mp4a.40.2"') ? 'network' : 'recording_unsupported');
}
