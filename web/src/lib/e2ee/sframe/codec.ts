// Identifies the codec of an encoded frame. Browsers differ in what a frame's metadata tells:
// Firefox ESR 140 gives no MIME type, and Safari before 26 no payload type either.

import type { Bytes } from './bytes';
import type { Codec } from './layout';
import type { MediaFrame } from './media';
import { parseRED } from './red';

/** A payload format of an m-section. */
export interface Format {
  readonly payloadType: number;
  readonly codec: Codec;
}

export interface CodecMetadata {
  readonly mimeType?: string | undefined;
  readonly payloadType?: number | undefined;
}

const RED_PAYLOAD_TYPE = 63; // in every offer of the node
const CODECS: readonly Codec[] = ['opus', 'red', 'vp8', 'vp9', 'h264', 'av1'];

const findCodec = (name: string | undefined): Codec | null => CODECS.find((codec) => codec === name?.toLowerCase()) ?? null;

/** Returns the formats of an SDP answer that have a layout, by mid and in the order of preference. */
export function parseFormats(sdp: string): Map<string, Format[]> {
  return new Map(sdp.split(/^m=/m).slice(1).map((section) => {
    const formats = section.split(/\r?\n/, 1)[0]!.split(' ').slice(3).map(Number).flatMap((payloadType) => {
      const codec = findCodec(new RegExp(`^a=rtpmap:${payloadType} (\\w+)/`, 'm').exec(section)?.[1]);
      return codec && (codec !== 'red' || section.startsWith('audio')) ? [{ payloadType, codec }] : [];
    });
    return [/^a=mid:(\S+)/m.exec(section)?.[1] ?? '', formats];
  }));
}

/** Reports whether a frame has the start code of a VP8 key frame (RFC 6386 §9.1). */
const isVP8KeyFrame = (data: Bytes) => data[3] === 0x9d && data[4] === 0x01 && data[5] === 0x2a;

/** Identifies the frames of one sender or receiver, which it must see in order. */
export class CodecIdentifier {
  private readonly direction: 'send' | 'receive';
  private sendsVP8: boolean | undefined; // according to the latest key frame

  constructor(direction: 'send' | 'receive') {
    this.direction = direction;
  }

  /** `formats` are those of the frame's m-section. Returns a value of `MediaFrame.codec`. */
  identify({ data, type }: Pick<MediaFrame, 'data' | 'type'>, { mimeType, payloadType }: CodecMetadata, formats: readonly Format[]): MediaFrame['codec'] {
    if (mimeType) {
      const codec = mimeType.toLowerCase() === 'video/red' ? null : findCodec(mimeType.split('/')[1]);
      // The payload type decides, in case a browser labels RED with the codec inside.
      return codec === 'opus' && payloadType === RED_PAYLOAD_TYPE ? 'red' : codec;
    }
    if (payloadType !== undefined) return formats.find((format) => format.payloadType === payloadType)?.codec ?? null;
    // The first byte of RED starts no valid SFrame header, and no packet of mono Opus (RFC 6716 §3.1).
    if (type === 'audio') return formats.some(({ codec }) => codec === 'red') && parseRED(data) ? 'red' : 'opus';
    // A slot changes its codec without negotiation, when it is bound to another track.
    if (this.direction === 'receive') return 'unlabeled';
    // A publisher is offered one codec and VP8. Its encoder can change between them at a key frame.
    if (type === 'key') this.sendsVP8 = isVP8KeyFrame(data);
    return formats.find(({ codec }) => this.sendsVP8 === undefined || this.sendsVP8 === (codec === 'vp8'))?.codec ?? null;
  }
}
