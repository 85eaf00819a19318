// The frames that perc/frame encrypts and decrypts to the same bytes.

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Source } from '../../wire';
import { type Bytes, decodeHex } from './bytes';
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

function createRing(): KeyRing {
  const ring = new KeyRing();
  ring.addEpoch({ epoch: golden.epoch, baseKey: decodeHex(golden.baseKey), ownLeaf: golden.leaf, senders: new Map([[golden.leaf, 'ann']]) });
  ring.sendMode = golden.epoch;
  return ring;
}

const createReceiver = () => new FrameReceiver(createRing(), '0', () => undefined, createOpenGate());

describe.each(golden.streams)('$name', ({ codec, source, frames }) => {
  const first = frames[0]!;
  const receive = (data: Bytes, as: Codec | null = codec) => createReceiver().process({ ...first, codec: as, data });

  test('encrypts and decrypts to the golden bytes', async () => {
    const sender = new FrameSender(createRing(), () => undefined);
    for (const frame of frames) {
      const [plain, encrypted] = [decodeHex(frame.plain), decodeHex(frame.encrypted)];
      const receiver = createReceiver();
      const sent = await sender.process({ ...frame, codec, data: plain }, source);
      const received = await receiver.process({ ...frame, codec, data: encrypted });
      // The worker passes on whole buffers.
      expect(new Uint8Array(sent!.buffer)).toEqual(encrypted);
      expect(new Uint8Array(received!.buffer)).toEqual(plain);
      expect(receiver.takeReport()).toMatchObject({ origin: { participant: 'ann', source }, decrypted: 1 });
    }
  });

  test('drops an altered frame unless only discarded bytes changed', async () => {
    const encrypted = decodeHex(first.encrypted);
    for (let i = 0; i < Math.min(encrypted.length, 64); i++) {
      for (const altered of [encrypted.with(i, encrypted[i]! ^ 1 << i % 8), encrypted.slice(0, i)]) {
        const received = await receive(altered);
        if (received) expect(received).toEqual(decodeHex(first.plain));
      }
    }
  });

  test('drops plaintext, and ciphertext that is labelled as another codec', async () => {
    for (const other of ['opus', 'red', 'vp8', 'vp9', 'h264', 'av1', null] as const) {
      expect(await receive(decodeHex(first.plain), other)).toBeNull();
      if (other !== codec) expect(await receive(decodeHex(first.encrypted), other)).toBeNull();
    }
  });
});
