import './recordings.css';
import type { Bytes } from '../../../lib/account/bytes';
import { EncryptedVideo } from '../../../lib/recordings/video';
import { Dialog, openDialog } from '../../../ui/components/dialog';
import { openSource } from './library';
import { RecordingPlayer } from './playerdialog';

/** Plays a recording with the file key from a message of a space. */
export function playPostedRecording(title: string, id: string, fileKey: Bytes, seconds: number): void {
  const openVideo = async (signal: AbortSignal): Promise<EncryptedVideo> => EncryptedVideo.open(await openSource(id, false), fileKey, seconds, signal);
  openDialog(<Dialog name="recording-player" title={title}><RecordingPlayer openVideo={openVideo} title={title} /></Dialog>);
}
