// The frame worker: connects the browser's encoded transforms to FrameSender and FrameReceiver.

import type { Source } from '../../wire';
import type { Bytes } from './bytes';
import { CodecIdentifier, type Format, parseFormats } from './codec';
import { KeyRing } from './keyring';
import type { MediaFrame } from './media';
import type { Command, TransformOptions, WorkerEvent } from './messages';
import { FrameReceiver } from './receiver';
import { runSelfTest } from './selftest';
import { FrameSender } from './sender';
import { SlotGate } from './slotgate';

const REPORT_INTERVAL_MS = 1000;

type EncodedFrame = RTCEncodedAudioFrame | RTCEncodedVideoFrame;

/** RTCRtpScriptTransformer, which the DOM typings lack. */
interface Transformer {
  readonly options: TransformOptions;
  readonly readable: ReadableStream<EncodedFrame>;
  readonly writable: WritableStream<EncodedFrame>;
  generateKeyFrame?(): Promise<unknown>;
  sendKeyFrameRequest?(): Promise<unknown>;
}

const scope = self as unknown as {
  onmessage: (event: MessageEvent<Command>) => void;
  onrtctransform: (event: { transformer: Transformer }) => void;
  postMessage(event: WorkerEvent): void;
};

const ring = new KeyRing();
const receivers = new Set<FrameReceiver>();
const changedSources = new Map<number, Source>();
const gates = new Map<string, SlotGate>(); // by mid
let formatsByMid = new Map<string, Format[]>();

function getGate(mid: string): SlotGate {
  const gate = gates.get(mid) ?? new SlotGate((start) => scope.postMessage({ type: 'videoStarted', mid, ...start }));
  gates.set(mid, gate);
  return gate;
}

function describeFrame(frame: EncodedFrame, identifier: CodecIdentifier, mid: string): MediaFrame {
  const metadata = frame.getMetadata();
  const data = new Uint8Array(frame.data);
  const type = 'type' in frame ? (frame.type === 'key' ? 'key' : 'delta') : 'audio';
  const codec = identifier.identify({ data, type }, metadata, formatsByMid.get(mid) ?? []);
  return { data, codec, type, rtpTimestamp: metadata.rtpTimestamp ?? frame.timestamp };
}

/** Processes frames in order until the stream ends. `process` returns whole buffers. */
async function pipeFrames({ options, readable, writable }: Transformer, process: (frame: MediaFrame) => Promise<Bytes | null>): Promise<void> {
  const identifier = new CodecIdentifier('sender' in options ? 'send' : 'receive');
  const reader = readable.getReader();
  const writer = writable.getWriter();
  for (;;) {
    // Both streams fail when their connection closes.
    const frame = (await reader.read().catch(() => null))?.value;
    if (!frame) return;
    const data = await process(describeFrame(frame, identifier, options.mid));
    if (!data) continue;
    if (data.buffer !== frame.data) frame.data = data.buffer; // assigning its own buffer empties a frame in Firefox 140
    writer.write(frame).catch(() => undefined);
  }
}

async function runTransform(transformer: Transformer): Promise<void> {
  const { options } = transformer;
  if (!('sender' in options)) {
    getGate(options.mid).resetDecoder();
    const receiver = new FrameReceiver(ring, options.mid, () => void transformer.sendKeyFrameRequest?.().catch(() => undefined), getGate(options.mid));
    receivers.add(receiver);
    await pipeFrames(transformer, (frame) => receiver.process(frame));
    receivers.delete(receiver);
    return;
  }
  const sender = new FrameSender(ring, () => {
    const askPage = () => scope.postMessage({ type: 'keyFrameNeeded', sender: options.sender });
    if (transformer.generateKeyFrame) transformer.generateKeyFrame().catch(askPage);
    else askPage();
  });
  await pipeFrames(transformer, async (frame) => {
    const source = changedSources.get(options.sender) ?? options.source;
    const data = await sender.process(frame, source);
    if (sender.takeFailure()) scope.postMessage({ type: 'unencryptable', source });
    return data;
  });
}

scope.onrtctransform = ({ transformer }) => {
  runTransform(transformer).catch((error: unknown) => scope.postMessage({ type: 'failed', reason: String(error) }));
  scope.postMessage({ type: 'attached' });
};

scope.onmessage = ({ data: command }) => {
  switch (command.type) {
    case 'addEpoch':
      ring.addEpoch(command.keys);
      break;
    case 'setSendMode':
      ring.sendMode = command.mode;
      break;
    case 'acceptPlaintext':
      ring.acceptsPlaintext = command.accept;
      for (const [mid, gate] of command.accept ? [] : gates) {
        const rtpTimestamp = gate.takePlaintextAudio();
        if (rtpTimestamp !== undefined) scope.postMessage({ type: 'plaintextEnded', mid, rtpTimestamp });
      }
      break;
    case 'bindSlot':
      getGate(command.mid).bind(command.binding, command.owner);
      break;
    case 'ping':
      break;
    case 'setSource':
      changedSources.set(command.sender, command.source);
      break;
    case 'setAnswer':
      formatsByMid = parseFormats(command.sdp);
      break;
    case 'attachStreams':
      scope.onrtctransform({ transformer: command });
      break;
    case 'selfTest':
      void runSelfTest().catch(() => false).then((passed) => scope.postMessage({ type: 'selfTested', passed }));
      break;
  }
  scope.postMessage({ type: 'done' });
};

setInterval(() => {
  scope.postMessage({ type: 'report', slots: [...receivers].flatMap((receiver) => receiver.takeReport() ?? []) });
}, REPORT_INTERVAL_MS);
