// Senders and receivers over time: epochs, send modes, replays, RED and key frame recovery.

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type Bytes, concatBytes } from './bytes';
import { encodeHeader, parseHeader } from './cipher';
import { EPOCH_RETENTION_MS, KeyRing } from './keyring';
import type { Codec } from './layout';
import { KEY_FRAME_INTERVAL_MS, type MediaFrame } from './media';
import { FrameReceiver, REBIND_GRACE_MS } from './receiver';
import { encodeRED, parseRED } from './red';
import { ReplayWindow, WINDOW_SIZE } from './replay';
import { FrameSender, KEY_FRAME_WAIT_MS, MAX_MALFORMED_FRAMES } from './sender';
import { OWNER_WAIT_MS, SlotGate } from './slotgate';
import { createOpenGate } from './testing';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

const payload = Uint8Array.of(0xff, 1, 2, 3);
const audio = (rtpTimestamp = 0, data: Bytes = payload, codec: Codec = 'opus'): MediaFrame => ({ codec, type: 'audio', rtpTimestamp, data });
const video = (type: 'key' | 'delta', rtpTimestamp = 0): MediaFrame => ({ codec: 'vp9', type, rtpTimestamp, data: payload });

/** A member of a group in which ann has leaf 0 and bob leaf 1, in epoch 1. */
function createMember(ownLeaf: number) {
  const ring = new KeyRing();
  const requestKeyFrame = vi.fn();
  const sender = new FrameSender(ring, requestKeyFrame);
  const receiver = new FrameReceiver(ring, '0', requestKeyFrame, createOpenGate());
  const addEpoch = (epoch: number) =>
    ring.addEpoch({ epoch, ownLeaf, baseKey: new Uint8Array(16).fill(epoch % 251), senders: new Map([[0, 'ann'], [1, 'bob']]) });
  const send = (frame: MediaFrame) => sender.process(frame, frame.type === 'audio' ? 'microphone' : 'camera');
  const encrypt = async (frame: MediaFrame): Promise<MediaFrame> => ({ ...frame, data: (await send(frame))! });
  addEpoch(1);
  ring.sendMode = 1;
  return { ring, sender, receiver, requestKeyFrame, addEpoch, send, encrypt };
}

const createPair = () => [createMember(0), createMember(1)] as const;

test('a new key ring sends nothing and accepts no plaintext', async () => {
  const ring = new KeyRing();
  expect(await new FrameSender(ring, vi.fn()).process(audio(), 'microphone')).toBeNull();
  expect(await new FrameReceiver(ring, '0', vi.fn(), createOpenGate()).process(audio())).toBeNull();
});

test('empty, malformed and unknown frames are not sent', async () => {
  const [ann, bob] = createPair();
  const malformed: [Codec | null, number[]][] = [
    [null, [1]], ['opus', []], ['red', [0, 1, 2]], ['vp8', [0, 1, 2]], ['h264', [0, 0, 0, 1, 0x67, 0x42]], ['av1', [0x32, 5, 1]],
  ];
  for (const [codec, data] of malformed) expect(await ann.send({ ...video('key'), codec, data: Uint8Array.from(data) })).toBeNull();
  expect(await bob.receiver.process(audio(0, new Uint8Array(0)))).toBeNull();
  expect(bob.receiver.takeReport()).toBeNull();
});

test('a sender fails only when many frames in a row fit no layout', async () => {
  const [ann] = createPair();
  const failsAfter = async (count: number, frame: MediaFrame) => {
    for (let i = 0; i < count; i++) await ann.send(frame);
    return ann.sender.takeFailure();
  };
  for (const codec of [null, 'red', 'h264'] as const) {
    const malformed = { ...video('key'), codec };
    expect([await failsAfter(MAX_MALFORMED_FRAMES - 1, malformed), await failsAfter(1, video('key')), await failsAfter(1, malformed)]).toEqual([false, false, false]);
    expect([await failsAfter(MAX_MALFORMED_FRAMES - 1, malformed), ann.sender.takeFailure()]).toEqual([true, false]);
  }
  ann.ring.sendMode = 'nothing';
  expect(await failsAfter(MAX_MALFORMED_FRAMES, video('key'))).toBe(false);
});

test('forged frames and unknown keys are counted apart', async () => {
  const [ann, bob] = createPair();
  const frame = await ann.encrypt(audio());
  await bob.receiver.process(audio(0, frame.data.with(3, frame.data[3]! ^ 1)));
  // An unknown epoch, leaf and source.
  for (const kid of [2, 2 << 8 | 1, 4 << 20 | 1, 2 ** 32 + 1]) await bob.receiver.process(audio(0, concatBytes([encodeHeader(kid, 0), new Uint8Array(20)])));
  expect(bob.receiver.takeReport()).toEqual({ mid: '0', origin: null, decrypted: 0, plaintext: 0, forged: 1, replayed: 0, undecryptable: 4 });
  expect(await bob.receiver.process(frame)).toEqual(payload); // the forgery did not use up the counter
});

test('an earlier epoch is erased after the retention time', async () => {
  const [ann, bob] = createPair();
  const [first, second] = [await ann.encrypt(audio()), await ann.encrypt(audio())];
  ann.addEpoch(2);
  bob.addEpoch(2);
  vi.advanceTimersByTime(EPOCH_RETENTION_MS - 1);
  expect(await bob.receiver.process(first)).toEqual(payload);
  vi.advanceTimersByTime(1);
  expect(await bob.receiver.process(second)).toBeNull();
  for (ann.ring.sendMode of [1, 3, 258]) expect(await ann.send(audio())).toBeNull();
  ann.ring.sendMode = 2;
  expect(await bob.receiver.process(await ann.encrypt(audio()))).toEqual(payload);
});

test('counters and replay windows survive a repeated epoch, and counters a recurring KID', async () => {
  const [ann, bob] = createPair();
  const frame = await ann.encrypt(audio());
  await bob.receiver.process(frame);
  ann.addEpoch(1);
  bob.addEpoch(1);
  expect(await bob.receiver.process(frame)).toBeNull();
  const layers = await Promise.all([ann.send(audio()), new FrameSender(ann.ring, vi.fn()).process(audio(), 'microphone')]);
  ann.addEpoch(257);
  ann.ring.sendMode = 257;
  expect([...layers, await ann.send(audio())].map((data) => parseHeader(data!))).toMatchObject([1, 2, 3].map((counter) => ({ kid: 1, counter })));
});

test('while plaintext is accepted, authentic frames are decrypted once and others pass', async () => {
  const [ann, bob] = createPair();
  bob.ring.acceptsPlaintext = true;
  const encrypted = await ann.encrypt(audio());
  ann.ring.sendMode = 'plaintext';
  expect(await bob.receiver.process(encrypted)).toEqual(payload);
  expect(await bob.receiver.process(encrypted)).toBeNull();
  expect(await bob.receiver.process(await ann.encrypt(audio()))).toEqual(payload);
  expect(bob.receiver.takeReport()).toMatchObject({ decrypted: 1, plaintext: 1, forged: 0, undecryptable: 0 });
});

test('a sender that leaves encryption asks its encoder for one key frame', async () => {
  const ann = createMember(0);
  await ann.send(video('key'));
  await ann.send(video('delta'));
  expect(ann.requestKeyFrame).not.toHaveBeenCalled();
  ann.ring.sendMode = 'plaintext';
  expect(await ann.send(video('delta'))).toEqual(payload);
  await ann.send(video('key'));
  vi.advanceTimersByTime(1000);
  await ann.send(video('delta'));
  expect(ann.requestKeyFrame).toHaveBeenCalledOnce();
});

test('plaintext that follows a pause starts with a key frame, unless the encoder gives none in time', async () => {
  for (const encoderAnswers of [true, false]) {
    const ann = createMember(0);
    ann.ring.sendMode = 'nothing';
    expect(await ann.send(video('key'))).toBeNull();
    ann.ring.sendMode = 'plaintext';
    expect(await ann.send(video('delta'))).toBeNull();
    expect(ann.requestKeyFrame).toHaveBeenCalledOnce();
    if (encoderAnswers) expect(await ann.send(video('key'))).toEqual(payload);
    else vi.advanceTimersByTime(KEY_FRAME_WAIT_MS);
    expect(await ann.send(video('delta'))).toEqual(payload);
  }
});

test('the replay window accepts each counter once, in any order within its size', () => {
  const window = new ReplayWindow();
  const steps = [
    [0, true], [0, false], [5, true], [3, true], [3, false],
    [WINDOW_SIZE + 4, true], [4, false], [5, false], [6, true], [WINDOW_SIZE + 3, true], [2 ** 52, true], [7, false],
  ] as const;
  expect(steps.map(([counter]) => [counter, window.accept(counter, { slot: 0, rtpTimestamp: 0, time: 0 })])).toEqual(steps);
});

test('a repeat under a new timestamp is a replay, and a retransmission is not', async () => {
  const [ann, bob] = createPair();
  for (const frame of [await ann.encrypt(audio(960)), await ann.encrypt(video('delta', 960))]) {
    await bob.receiver.process(frame);
    expect(await bob.receiver.process(frame)).toBeNull();
    expect(bob.receiver.takeReport()).toMatchObject({ decrypted: 1, replayed: 0 });
    expect(await bob.receiver.process({ ...frame, rtpTimestamp: 1920 })).toBeNull();
    expect(bob.receiver.takeReport()).toMatchObject({ decrypted: 0, replayed: 1 });
  }
});

test('repeats from slot rebinding and the key frame cache are replays only after the grace time', async () => {
  const [ann, bob] = createPair();
  const frames = [await ann.encrypt(video('key', 0)), await ann.encrypt(video('delta', 3000))];
  for (const frame of frames) await bob.receiver.process(frame);
  bob.receiver.takeReport();
  const otherSlot = new FrameReceiver(bob.ring, '1', vi.fn(), createOpenGate());
  for (const replayed of [undefined, 2]) {
    for (const receiver of [bob.receiver, otherSlot]) {
      for (const frame of frames) expect(await receiver.process({ ...frame, rtpTimestamp: frame.rtpTimestamp + 90_000 })).toBeNull();
      expect(receiver.takeReport()?.replayed).toBe(replayed);
    }
    vi.advanceTimersByTime(REBIND_GRACE_MS + 1);
  }
});

test('RED fills gaps, unpacks to Opus and raises no alarm', async () => {
  const [ann, bob] = createPair();
  const blocks = [1, 2, 3, 4, 1010, 5].map((length) => new Uint8Array(length).fill(length));
  const build = (i: number, withRedundancy: boolean) =>
    encodeRED({ redundant: withRedundancy ? [{ offset: 960, data: blocks[i]! }] : [], primary: blocks[i + 1]! });
  const sent: MediaFrame[] = [];
  for (let i = 0; i < 5; i++) sent.push(await ann.encrypt(audio((i - 1) * 960 >>> 0, build(i, true), 'red'))); // the timestamp wraps
  const parsed = sent.map(({ data }) => parseRED(data)!);
  // The first redundant block was never sent, and the last no longer fits.
  expect(parsed.map(({ redundant }) => redundant[0]?.data)).toEqual([undefined, ...parsed.slice(0, 3).map(({ primary }) => primary), undefined]);

  expect(await bob.receiver.process(sent[0]!)).toEqual(build(0, false));
  expect(await bob.receiver.process(sent[2]!)).toEqual(build(2, true));
  expect(await bob.receiver.process(sent[1]!)).toBeNull();
  expect(await bob.receiver.process(audio(1920, parsed[3]!.primary))).toEqual(blocks[4]);
  const foreign = { offset: 960, data: (await bob.send(audio()))! };
  expect(await bob.receiver.process(audio(2880, encodeRED({ redundant: [foreign], primary: parsed[4]!.primary }), 'red'))).toEqual(build(4, false));
  expect(bob.receiver.takeReport()).toMatchObject({ decrypted: 4, forged: 0, replayed: 0, undecryptable: 0 });
});

test('joined AV1 layers must have one origin', async () => {
  const [ann, bob] = createPair();
  const layer = (id: number): MediaFrame => ({ ...video('key'), codec: 'av1', data: Uint8Array.of(0x36, id << 3, 1, 0xaa) });
  const join = (frames: MediaFrame[]): MediaFrame => ({ ...layer(0), data: concatBytes(frames.map(({ data }) => data)) });
  expect(await bob.receiver.process(join([await ann.encrypt(layer(0)), await ann.encrypt(layer(1))]))).toEqual(join([layer(0), layer(1)]).data);
  expect(await bob.receiver.process(join([await ann.encrypt(layer(0)), await bob.encrypt(layer(1))]))).toBeNull();
});

test('a receiver that lacked a key waits for a key frame and requests one at a limited rate', async () => {
  const [ann, bob] = createPair();
  const transmit = async (type: 'key' | 'delta') => bob.receiver.process(await ann.encrypt(video(type)));
  ann.addEpoch(2);
  ann.ring.sendMode = 2;
  expect(await transmit('key')).toBeNull();
  expect(bob.requestKeyFrame).not.toHaveBeenCalled();
  bob.addEpoch(2);
  expect([await transmit('delta'), await transmit('delta')]).toEqual([null, null]);
  expect(bob.requestKeyFrame).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(KEY_FRAME_INTERVAL_MS);
  expect([await transmit('delta'), await transmit('key'), await transmit('delta')]).toEqual([null, payload, payload]);
  expect(bob.requestKeyFrame).toHaveBeenCalledTimes(2);
});

test('a sender that resumes requests a key frame', async () => {
  const ann = createMember(0);
  ann.ring.sendMode = 'nothing';
  expect(await ann.send(video('key'))).toBeNull();
  ann.ring.sendMode = 1;
  expect(await ann.send(video('delta'))).not.toBeNull();
  await ann.send(video('key'));
  vi.advanceTimersByTime(KEY_FRAME_INTERVAL_MS);
  await ann.send(video('delta'));
  expect(ann.requestKeyFrame).toHaveBeenCalledTimes(1);
});

test.each(['opus', 'red'] as const)('DTX in %s sends only the frames that have data, and counts no fault', async (codec) => {
  const [ann, bob] = createPair();
  const frames = [payload, Uint8Array.of(0x78), ...Array.from({ length: MAX_MALFORMED_FRAMES }, () => new Uint8Array(0)), Uint8Array.of(0x7b, 3)];
  for (const [i, primary] of frames.entries()) {
    const frame = audio(960 * i, codec === 'red' ? encodeRED({ redundant: [], primary }) : primary, codec);
    const data = await ann.send(frame);
    expect(data && await bob.receiver.process({ ...frame, data })).toEqual(primary.length > 0 ? frame.data : null);
    expect([data === null, ann.sender.takeFailure()]).toEqual([primary.length === 0, false]);
  }
  expect(bob.receiver.takeReport()).toMatchObject({ decrypted: 3, plaintext: 0, forged: 0, replayed: 0, undecryptable: 0 });
});

const cameraOf = (participant: string) => ({ participant, source: 'camera' as const });

/** A slot of a third member, which has no owner yet. */
function createSlot() {
  const { ring } = createMember(2);
  const [announce, requestKeyFrame] = [vi.fn(), vi.fn()];
  const gate = new SlotGate(announce);
  const receiver = new FrameReceiver(ring, '0', requestKeyFrame, gate);
  const passes = async (frame: MediaFrame | Promise<MediaFrame>) => await receiver.process(await frame) !== null;
  return { ring, gate, receiver, announce, requestKeyFrame, passes };
}

test('a slot drops and reports the video of anyone but its owner, and plays all authentic audio', async () => {
  const [[ann, bob], slot] = [createPair(), createSlot()];
  expect(await slot.passes(ann.encrypt(video('delta')))).toBe(false);
  slot.gate.bind(1, cameraOf('ann'));
  expect(slot.announce.mock.calls).toEqual([[{ binding: 1, origin: cameraOf('ann'), staleTimestamp: undefined }]]);
  expect(await slot.passes(ann.encrypt(video('key')))).toBe(true);
  slot.receiver.takeReport();
  const swapped = slot.passes(bob.encrypt(video('key')));
  await vi.waitFor(() => expect(slot.receiver.takeReport()?.origin).toEqual(cameraOf('bob')));
  vi.advanceTimersByTime(OWNER_WAIT_MS);
  expect([await swapped, await slot.passes(bob.encrypt(video('delta'))), await slot.passes(bob.encrypt(audio()))]).toEqual([false, false, true]);
});

test('a report names the sender of most frames, not that of the last', async () => {
  const [[ann, bob], slot] = [createPair(), createSlot()];
  for (const sender of [ann, bob, bob, bob, ann]) await slot.passes(sender.encrypt(audio()));
  expect(slot.receiver.takeReport()?.origin?.participant).toBe('bob');
});

test('a key frame that overtakes its slots event waits for it', async () => {
  const [[ann, bob], slot] = [createPair(), createSlot()];
  slot.gate.bind(1, cameraOf('ann'));
  for (const frame of [video('key', 9000), video('delta', 3000)]) await slot.passes(ann.encrypt(frame));
  slot.receiver.takeReport();
  const early = slot.passes(bob.encrypt(video('key', 12_000)));
  await vi.waitFor(() => expect(slot.receiver.takeReport()?.origin).toEqual(cameraOf('bob')));
  slot.gate.bind(2, cameraOf('bob'));
  expect(await early).toBe(true);
  expect(slot.announce).toHaveBeenLastCalledWith({ binding: 2, origin: cameraOf('bob'), staleTimestamp: 9000 });
  expect(slot.requestKeyFrame).not.toHaveBeenCalled();
});

test.each(['another sender', 'plaintext'])('no delta frame is decoded on top of %s', async (earlier) => {
  const [[ann, bob], slot] = [createPair(), createSlot()];
  slot.gate.bind(1, cameraOf('ann'));
  slot.ring.acceptsPlaintext = earlier === 'plaintext';
  expect(await slot.passes(earlier === 'plaintext' ? video('key') : ann.encrypt(video('key')))).toBe(true);
  slot.ring.acceptsPlaintext = false;
  slot.gate.bind(2, cameraOf('bob'));
  expect(await slot.passes(bob.encrypt(video('delta', 3000)))).toBe(false);
  expect([slot.announce.mock.calls.length, slot.requestKeyFrame.mock.calls.length]).toEqual([1, 1]);
  expect(await slot.passes(bob.encrypt(video('key', 6000)))).toBe(true);
  expect(slot.announce).toHaveBeenLastCalledWith({ binding: 2, origin: cameraOf('bob'), staleTimestamp: 0 });
});
