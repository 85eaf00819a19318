import { expect, test, vi } from 'vitest';
import { hex, utf8 } from '../../src/lib/account/bytes';
import type { MlsEpoch } from '../../src/lib/e2ee/mls';
import { loadMls } from '../../src/lib/e2ee/tsmls';
import { DataExchange } from './data';
import type { IncomingStream } from './data';
import type { DataMessage } from './datachannels';
import { DataCipher } from './datacipher';
import type { Content } from './datacipher';

/** Returns an exchange that receives its own messages, as `alter` changes or drops them. */
function createLoopback(alter: (message: DataMessage, channels: { interruptions: number }) => DataMessage | null = (message) => message): DataExchange {
  const channels = {
    dropped: 0,
    interruptions: 0,
    deliver(_: DataMessage) {},
    endSender(_: string) {},
    async flush() {},
    async send(content: Content) {
      const message = alter({ ...content, from: 'ann', text: '' }, channels);
      if (message) channels.deliver(message);
    },
  };
  return new DataExchange(channels);
}

const readStream = (data: DataExchange) => new Promise<IncomingStream>((resolve) => data.onStream('t', resolve)).then(({ body }) => new Response(body).text());

test('a member cannot forge, alter or replay another\'s message', async () => {
  const library = await loadMls();
  const [first, second] = [await library.newApplicant(async () => utf8('ann')), await library.newApplicant(async () => utf8('ben'))];
  const { next, welcome } = await (await first.createGroup(utf8('group'))).commit([], [second.keyPackage]);
  const alarms: string[] = [];
  const enter = async (mls: MlsEpoch) => {
    const cipher = new DataCipher();
    await cipher.enter({ number: 1, mls, members: new Map(['ann', 'ben'].map((name, i) => [i, { participant: name, name }])) }, ({ kind }) => alarms.push(kind));
    return cipher;
  };
  const [ann, ben] = [await enter(next), await enter(await second.join(welcome!))];
  const [channel, content] = [{ label: 'sotto.reliable.1/routed/x', sender: 'ann' }, { topic: '話題', to: 'ben', payload: utf8('payload') }];
  const sealed = await ann.seal(1, channel, content);
  expect(hex(sealed.subarray(4, 16))).toBe('e700869c0000000000000001'); // the route, the leaf and the sequence number
  expect(await ben.open(channel, sealed)).toEqual(content);
  expect(await ben.open(channel, sealed)).toBeNull();
  expect(await ben.open({ ...channel, label: 'other' }, sealed)).toBeNull();
  expect(await ann.open(channel, await ben.seal(1, channel, content))).toBeNull();
  expect(alarms).toEqual(['replayed', 'message', 'message']);
  for (let i = 0; i < sealed.length; i++) {
    for (const damaged of [sealed.slice(0, i), sealed.with(i, ~sealed[i]!)]) expect(await ann.open(channel, damaged)).toBeNull();
  }
});

test('topics and payloads have limits', async () => {
  const data = createLoopback();
  for (const topic of ['', 'sotto.request', 'あ'.repeat(43)]) await expect(data.send(topic, '')).rejects.toMatchObject({ code: 'bad_request' });
  await expect(data.send('t', new Uint8Array(60_001))).rejects.toMatchObject({ code: 'too_large' });
});

test('a mistaken recipient does not address everyone', async () => {
  const data = createLoopback();
  for (const options of [{ recipients: ['ben'] }, { to: ['ann', 'ben'] }, { to: null }] as object[]) {
    await expect(data.send('t', '', options)).rejects.toThrow(TypeError);
    await expect(data.sendStream('t', new Blob([]), options)).rejects.toThrow(TypeError);
  }
});

test('a request takes only its recipient\'s answer, and reveals no error', async () => {
  vi.stubGlobal('reportError', () => {});
  const data = createLoopback();
  data.onRequest('greet', (text, from) => `${text}, ${from}`);
  data.onRequest('fail', () => Promise.reject(new Error('secret')));
  expect(await data.request('ann', 'greet', 'Hello')).toBe('Hello, ann');
  await expect(data.request('ben', 'greet', '', { timeoutMs: 1 })).rejects.toMatchObject({ code: 'timeout' });
  await expect(data.request('ann', 'other')).rejects.toMatchObject({ code: 'not_found' });
  await expect(data.request('ann', 'fail')).rejects.toThrow('the recipient\'s handler for fail failed');
});

test('a stream arrives whole, or fails', async () => {
  const text = '0123456789あ'.repeat(10_000);
  let sent = 0;
  const [intact, lossy] = [createLoopback(), createLoopback((message) => (++sent === 4 ? null : message))];
  await Promise.all([expect(readStream(intact)).resolves.toBe(text), intact.sendStream('t', new Blob([text]))]);
  await Promise.all([expect(readStream(lossy)).rejects.toThrow('missing'), lossy.sendStream('t', new Blob([text]))]);
  const broken = new ReadableStream<string>({ pull: (controller) => controller.error(new Error('disk')) });
  await Promise.all([expect(readStream(intact)).rejects.toThrow('missing'), expect(intact.sendStream('t', broken)).rejects.toThrow('disk')]);
});

test('a failover fails a stream at both ends', async () => {
  const data = createLoopback((message, channels) => {
    channels.interruptions++;
    return message;
  });
  const ends = [readStream(data), data.sendStream('t', new Blob(['text']))];
  await Promise.all(ends.map((end) => expect(end).rejects.toMatchObject({ code: 'interrupted' })));
});

test.each(['request', 'response', 'stream', 'chunk'])('a truncated %s is counted and dropped', async (kind) => {
  const data = createLoopback((message) => ({ ...message, topic: `sotto.${kind}` }));
  for (let length = 0; length < 12; length++) await data.send('t', new Uint8Array(length).fill(255));
  expect(data.dropped).toBe(12);
});
