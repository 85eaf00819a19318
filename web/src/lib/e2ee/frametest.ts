// Sends video through the frame worker between two peer connections of the page.

import type { FrameCrypto } from './frames';
import { createFrameCrypto, frameCryptoConfiguration } from './transform';

/** `unknown` means that too few frames were encoded, as where a policy forbids local connections. */
export type FrameTestResult = 'passed' | 'failed' | 'unknown';

const frameIntervalMs = 50;
const maxFrames = 400;
/** The test has failed if none of this many encoded frames is decrypted and decoded. */
const maxLostFrames = 120;

export async function testFrames(signal: AbortSignal, mimeType = 'video/VP8'): Promise<FrameTestResult> {
  if (![RTCRtpSender, RTCRtpReceiver].every((side) => listCodecs(side, mimeType).length > 0)) return 'unknown';
  const [sending, receiving] = [new RTCPeerConnection(frameCryptoConfiguration), new RTCPeerConnection(frameCryptoConfiguration)];
  const canvas = Object.assign(document.createElement('canvas'), { width: 160, height: 120 });
  const context = canvas.getContext('2d')!;
  const track = canvas.captureStream().getVideoTracks()[0]!;
  let [decrypted, unencryptable, stopped] = [false, false, false];
  const frames = createFrameCrypto({
    report: (slots) => { decrypted ||= slots.some((slot) => slot.decrypted > 0); },
    unencryptable: () => { unencryptable = true; },
    failed: () => { stopped = true; },
  });
  try {
    await frames.addEpoch({ epoch: 0, baseKey: crypto.getRandomValues(new Uint8Array(16)), ownLeaf: 0, senders: new Map([[0, 'self-test']]) });
    await frames.setSendMode(0);
    await connectPeers(sending, receiving, track, frames, mimeType);
    for (let i = 0; i < maxFrames && !signal.aborted && !stopped; i++) {
      context.fillStyle = `hsl(${i} 50% 50%)`;
      context.fillRect(0, 0, canvas.width, canvas.height);
      await new Promise((resolve) => setTimeout(resolve, frameIntervalMs));
      if (decrypted && await countFrames(receiving, 'framesDecoded') > 0) return 'passed';
      if (unencryptable || (receiving.connectionState === 'connected' && await countFrames(sending, 'framesEncoded') > maxLostFrames)) return 'failed';
    }
    return 'unknown';
  } finally {
    track.stop();
    for (const resource of [sending, receiving, frames]) resource.close();
  }
}

function listCodecs(side: typeof RTCRtpSender | typeof RTCRtpReceiver, mimeType: string): RTCRtpCodec[] {
  return side.getCapabilities('video')?.codecs.filter((codec) => codec.mimeType === mimeType) ?? [];
}

async function connectPeers(sending: RTCPeerConnection, receiving: RTCPeerConnection, track: MediaStreamTrack, frames: FrameCrypto, mimeType: string): Promise<void> {
  // The receiver makes the offer, as the node does.
  const slot = receiving.addTransceiver('video', { direction: 'recvonly' });
  slot.setCodecPreferences(listCodecs(RTCRtpReceiver, mimeType));
  for (const [from, to] of [[sending, receiving], [receiving, sending]] as const) {
    from.onicecandidate = ({ candidate }) => void (candidate && to.addIceCandidate(candidate).catch(() => undefined));
  }
  await receiving.setLocalDescription();
  await sending.setRemoteDescription(receiving.localDescription!);
  const transceiver = sending.getTransceivers()[0]!;
  frames.attachSender(transceiver.sender, slot.mid ?? '', 'camera');
  frames.attachReceiver(slot.receiver, slot.mid ?? '');
  frames.setVideoOwners(new Map([[slot.mid ?? '', 'any']]));
  await frames.confirmTransforms();
  transceiver.direction = 'sendonly';
  await transceiver.sender.replaceTrack(track);
  const answer = await sending.createAnswer();
  await frames.setAnswer(answer.sdp ?? '');
  await sending.setLocalDescription(answer);
  await receiving.setRemoteDescription(answer);
}

async function countFrames(connection: RTCPeerConnection, counter: 'framesEncoded' | 'framesDecoded'): Promise<number> {
  let count = 0;
  (await connection.getStats()).forEach((stats: Partial<Record<typeof counter, number>>) => { count += stats[counter] ?? 0; });
  return count;
}
