// The golden frames in browsers whose frame metadata lacks the MIME type, or the payload type too.

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Source } from '../../wire';
import { type Bytes, decodeHex } from './bytes';
import { CodecIdentifier, type CodecMetadata, parseFormats } from './codec';
import { KeyRing } from './keyring';
import type { Codec } from './layout';
import type { MediaFrame } from './media';
import { FrameReceiver } from './receiver';
import { FrameSender } from './sender';
import { createOpenGate } from './testing';

interface GoldenFrame extends Pick<MediaFrame, 'type' | 'rtpTimestamp'> { plain: string; encrypted: string }

const golden = JSON.parse(readFileSync(new URL('../../../../../perc/frame/testdata/golden.json', import.meta.url), 'utf8')) as {
  epoch: number;
  baseKey: string;
  leaf: number;
  streams: { name: string; codec: Codec; source: Source; frames: GoldenFrame[] }[];
};

// Not the node's numbers: a WHEP viewer makes the offer, and chooses its own.
const payloadTypes: Record<Codec, number> = { red: 63, opus: 109, vp8: 120, vp9: 121, h264: 126, av1: 99 };

function negotiate(...codecs: Codec[]) {
  const kind = codecs.includes('opus') ? 'audio' : 'video';
  const rtpmaps = codecs.map((codec) => `a=rtpmap:${payloadTypes[codec]} ${codec.toUpperCase()}/90000\r\n`).toReversed();
  return parseFormats(`v=0\r\nm=${kind} 9 UDP/TLS/RTP/SAVPF ${codecs.map((codec) => payloadTypes[codec]).join(' ')}\r\na=mid:0\r\n${rtpmaps.join('')}`).get('0')!;
}

const slotFormats = (type: MediaFrame['type']) => (type === 'audio' ? negotiate('red', 'opus') : negotiate('vp8', 'vp9', 'h264', 'av1'));

function createRing(epoch = golden.epoch): KeyRing {
  const ring = new KeyRing();
  ring.addEpoch({ epoch, baseKey: decodeHex(golden.baseKey), ownLeaf: golden.leaf, senders: new Map([[golden.leaf, 'ann']]) });
  ring.sendMode = epoch;
  return ring;
}

function createSlot(ring = createRing()) {
  const identifier = new CodecIdentifier('receive');
  const receiver = new FrameReceiver(ring, '0', () => undefined, createOpenGate());
  const receive = (frame: GoldenFrame, data: Bytes, metadata: CodecMetadata = {}) =>
    receiver.process({ ...frame, data, codec: identifier.identify({ ...frame, data }, metadata, slotFormats(frame.type)) });
  return { receiver, receive };
}

test('the MIME type decides if there is one', () => {
  const identify = (mimeType: string, payloadType: number) =>
    new CodecIdentifier('send').identify({ data: new Uint8Array(1), type: 'key' }, { mimeType, payloadType }, negotiate('vp9'));
  expect([identify('video/VP8', 96), identify('audio/opus', 111), identify('audio/opus', 63), identify('audio/PCMU', 63), identify('video/red', 121)])
    .toEqual(['vp8', 'opus', 'red', null, null]);
});

test('an answer yields the formats that have a layout', () => {
  const sdp = [
    'v=0', 'm=video 9 UDP/TLS/RTP/SAVPF 102 103 10 49 116', 'a=mid:v1', 'a=rtpmap:103 rtx/90000', 'a=rtpmap:10 VP8/90000', 'a=rtpmap:102 H264/90000',
    'a=rtpmap:49 flexfec-03/90000', 'a=rtpmap:116 red/90000', 'm=application 9 UDP/DTLS/SCTP webrtc-datachannel', 'a=mid:d', '',
  ].join('\r\n');
  expect(Object.fromEntries(parseFormats(sdp))).toEqual({ v1: [{ payloadType: 102, codec: 'h264' }, { payloadType: 10, codec: 'vp8' }], d: [] });
});

describe.each(golden.streams)('$name', ({ codec, source, frames }) => {
  const { type } = frames[0]!;
  const offers: Codec[][] = [type === 'audio' ? ['red', 'opus'] : [...new Set([codec, 'vp8'] as const)]];
  if (type === 'key') offers.push([codec === 'vp8' ? 'h264' : 'vp8', codec]); // the encoder does not use the first format

  test.each<CodecMetadata>([{ payloadType: payloadTypes[codec] }, {}])('has the golden bytes with the metadata %j', async (metadata) => {
    for (const offer of offers) {
      const identifier = new CodecIdentifier('send');
      const sender = new FrameSender(createRing(), () => undefined);
      for (const frame of frames) {
        const [data, encrypted] = [decodeHex(frame.plain), decodeHex(frame.encrypted)];
        const identified = identifier.identify({ ...frame, data }, metadata, negotiate(...offer));
        expect(await sender.process({ ...frame, data, codec: identified }, source)).toEqual(encrypted);
        expect(await createSlot().receive(frame, encrypted, metadata)).toEqual(data);
      }
    }
  });

  test('without metadata, plaintext and forgeries are dropped, and a missing key is not taken for a forgery', async () => {
    for (const frame of frames) {
      const encrypted = decodeHex(frame.encrypted);
      expect(await createSlot().receive(frame, decodeHex(frame.plain))).toBeNull();
      const [altered, keyless] = [createSlot(), createSlot(createRing(golden.epoch + 1))];
      expect(await altered.receive(frame, encrypted.with(-3, encrypted.at(-3)! ^ 0x40))).toBeNull();
      expect(altered.receiver.takeReport()).toMatchObject({ forged: 1, undecryptable: 0 });
      expect(await keyless.receive(frame, encrypted)).toBeNull();
      expect(keyless.receiver.takeReport()).toMatchObject({ forged: 0, undecryptable: 1 });
    }
  });
});

test('without metadata, a slot follows tracks of other codecs', async () => {
  const slot = createSlot();
  const sender = new FrameSender(createRing(), () => undefined);
  const videos = golden.streams.filter(({ frames }) => frames[0]!.type !== 'audio');
  expect(new Set(videos.map(({ codec }) => codec)).size).toBe(4);
  for (const { codec, source, frames } of [...videos, ...videos.toReversed()]) {
    for (const frame of frames) {
      const data = decodeHex(frame.plain);
      expect(await slot.receive(frame, (await sender.process({ ...frame, codec, data }, source))!)).toEqual(data);
    }
  }
});
