import './recordings.css';
import { fromBase64 } from '../../../lib/account/bytes';
import { EncryptedVideo } from '../../../lib/recordings/video';
import { Dialog, openDialog } from '../../../ui/components/dialog';
import { openSource } from './library';
import { RecordingPlayer } from './playerdialog';

/** Plays a recording from a message of a space. `fileKey` is in base64url, and empty for an unencrypted one. */
export function playPostedRecording(title: string, id: string, fileKey: string, seconds: number): void {
  const openVideo = async (signal: AbortSignal): Promise<EncryptedVideo> => EncryptedVideo.open(await openSource(id, false), fromBase64(fileKey), seconds, signal);
  const source = fileKey ? { id, openVideo, getFileKey: async () => fromBase64(fileKey) } : id;
  openDialog(<Dialog name="recording-player" title={title}><RecordingPlayer source={source} title={title} /></Dialog>);
}
