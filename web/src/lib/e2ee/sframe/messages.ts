// The messages between the page and the frame worker.

import type { Source } from '../../wire';
import type { EpochKeys, SendMode, SlotReport } from '../frames';
import type { Bytes } from './bytes';

/** The options of an RTCRtpScriptTransform. */
export type TransformOptions = { readonly mid: string } | { readonly mid: string; readonly sender: number; readonly source: Source };

/** The worker answers each command with `done`, in order. */
export type Command =
  | { readonly type: 'addEpoch'; readonly keys: EpochKeys & { readonly baseKey: Bytes } }
  | { readonly type: 'setSendMode'; readonly mode: SendMode }
  | { readonly type: 'acceptPlaintext'; readonly accept: boolean }
  | { readonly type: 'setSource'; readonly sender: number; readonly source: Source }
  | { readonly type: 'setAnswer'; readonly sdp: string }
  | { readonly type: 'attachStreams'; readonly options: TransformOptions; readonly readable: ReadableStream; readonly writable: WritableStream }
  | { readonly type: 'selfTest' };

export type WorkerEvent =
  | { readonly type: 'done' }
  | { readonly type: 'report'; readonly slots: readonly SlotReport[] }
  /** A sender needs a key frame, and the worker has no means to generate one. */
  | { readonly type: 'keyFrameNeeded'; readonly sender: number }
  | { readonly type: 'unencryptable'; readonly source: Source }
  | { readonly type: 'selfTested'; readonly passed: boolean }
  | { readonly type: 'failed'; readonly reason: string };
