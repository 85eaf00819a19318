// The messages between the page and the frame worker.

import type { Source } from '../../wire';
import type { EpochKeys, Origin, SendMode, SlotReport, VideoOwner } from '../frames';
import type { Bytes } from './bytes';

/** The options of an RTCRtpScriptTransform. */
export type TransformOptions = { readonly mid: string } | { readonly mid: string; readonly sender: number; readonly source: Source };

/** A slot's decoder gets only the video of this origin from now on. */
export interface VideoStart {
  /** The number of the `bindSlot` command in effect. */
  readonly binding: number;
  readonly origin: Origin;
  /** The newest RTP timestamp of any other video that the decoder has got. */
  readonly staleTimestamp: number | undefined;
}

/** The worker answers each command with `done`, in order. */
export type Command =
  | { readonly type: 'addEpoch'; readonly keys: EpochKeys & { readonly baseKey: Bytes } }
  | { readonly type: 'setSendMode'; readonly mode: SendMode }
  | { readonly type: 'acceptPlaintext'; readonly accept: boolean }
  | { readonly type: 'setSource'; readonly sender: number; readonly source: Source }
  | { readonly type: 'setAnswer'; readonly sdp: string }
  | { readonly type: 'attachStreams'; readonly options: TransformOptions; readonly readable: ReadableStream; readonly writable: WritableStream }
  | { readonly type: 'bindSlot'; readonly mid: string; readonly binding: number; readonly owner: VideoOwner }
  | { readonly type: 'ping' }
  | { readonly type: 'selfTest' };

export type WorkerEvent =
  | { readonly type: 'done' }
  /** The worker has got the streams of one more sender or receiver. */
  | { readonly type: 'attached' }
  | VideoStart & { readonly type: 'videoStarted'; readonly mid: string }
  /** The newest plaintext audio that a slot has got. It precedes the `done` of the command that ends plaintext. */
  | { readonly type: 'plaintextEnded'; readonly mid: string; readonly rtpTimestamp: number }
  | { readonly type: 'report'; readonly slots: readonly SlotReport[] }
  /** A sender needs a key frame, and the worker has no means to generate one. */
  | { readonly type: 'keyFrameNeeded'; readonly sender: number }
  | { readonly type: 'unencryptable'; readonly source: Source }
  | { readonly type: 'selfTested'; readonly passed: boolean }
  | { readonly type: 'failed'; readonly reason: string };
