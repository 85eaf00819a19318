// Collects the secrets of a meeting from a browser, and searches processes and files for them.
import { hkdfSync } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './index.ts'

/** In the page: keeps every symmetric key that MLS and chat give to WebCrypto, and what the frame worker is given. */
function keepKeys() {
  window.kept = { keys: [], epochs: [], frames: [] }
  const importKey = crypto.subtle.importKey.bind(crypto.subtle)
  crypto.subtle.importKey = (format, data, algorithm, ...rest) => {
    if (/^(HMAC|AES-GCM)$/.test(algorithm.name ?? algorithm)) window.kept.keys.push(new Uint8Array(data).slice())
    return importKey(format, data, algorithm, ...rest)
  }
  const post = Worker.prototype.postMessage
  Worker.prototype.postMessage = function (message, transfer) {
    if (message.type === 'addEpoch') window.kept.epochs.push({ ...message.keys, baseKey: message.keys.baseKey.slice() })
    post.call(this, message, transfer)
  }
  new BroadcastChannel('frames').onmessage = ({ data }) => { window.kept.frames = [...window.kept.frames.slice(-29), data] }
}

/** In the frame worker: reports a piece of each Opus packet, as the encoder made it or the decoder gets it. */
export function keepAudio() {
  const channel = new BroadcastChannel('frames')
  const { get, set } = Object.getOwnPropertyDescriptor(RTCEncodedAudioFrame.prototype, 'data')
  const unencrypted = new WeakMap()
  Object.defineProperty(RTCEncodedAudioFrame.prototype, 'data', {
    get,
    set(transformed) {
      if (this.getMetadata().sequenceNumber === undefined) unencrypted.set(this, get.call(this))
      set.call(this, transformed)
    },
  })
  const { write } = WritableStreamDefaultWriter.prototype
  WritableStreamDefaultWriter.prototype.write = function (frame) {
    const plaintext = frame instanceof RTCEncodedAudioFrame && new Uint8Array(unencrypted.get(frame) ?? frame.data)
    if (plaintext && plaintext.length > 24) channel.postMessage(plaintext.slice(4, 24))
    return write.call(this, frame)
  }
}

/** Returns the `prepare` option of a person whose keys are kept. keepFrames runs in the frame worker. */
export const tapWith = (keepFrames) => async (page) => {
  await page.addInitScript(keepKeys)
  await page.context().route('**/assets/worker-*.js', async (route) => {
    const script = readFileSync(new URL(`../../dist${new URL(route.request().url()).pathname}`, import.meta.url), 'utf8')
    // The account's worker must come from the server, or it cannot open its WebSocket to it.
    if (!script.includes('onrtctransform')) return route.continue()
    await route.fulfill({ contentType: 'text/javascript', body: `(${keepFrames})();${script}` })
  })
}

export function descendants(pid) {
  const children = readdirSync(`/proc/${pid}/task`).flatMap((task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' ').filter(Boolean))
  return [pid, ...children.flatMap(descendants)]
}

/** Yields the writable memory of processes in overlapping chunks. */
export function* memoryOf(pids) {
  const chunk = Buffer.alloc(16 << 20)
  for (const pid of pids) {
    const mem = openSync(`/proc/${pid}/mem`, 'r')
    const regions = readFileSync(`/proc/${pid}/smaps`, 'utf8').matchAll(/^([0-9a-f]+)-([0-9a-f]+) rw[^]*?^Rss: +(\d+)/gm)
    for (const [, from, to, resident] of regions) {
      for (let at = BigInt(`0x${from}`), end = BigInt(`0x${to}`); resident !== '0' && at < end; at += BigInt(chunk.length - 256)) {
        try {
          yield chunk.subarray(0, readSync(mem, chunk, 0, Math.min(chunk.length, Number(end - at)), at))
        } catch {
          break // unmapped meanwhile
        }
      }
    }
    closeSync(mem)
  }
}

/** Yields the memory of those processes, and the files and the log of the server. */
export function* contentsOf(server, pids) {
  yield* memoryOf(pids)
  for (const entry of readdirSync(server.data, { recursive: true, withFileTypes: true })) {
    if (entry.isFile()) yield readFileSync(join(entry.parentPath, entry.name))
  }
  yield Buffer.from(server.log)
}

const block = 8
const viewOf = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
const hashBlock = (view, at) => (Math.imul(view.getInt32(at), 0x9e3779b1) + Math.imul(view.getInt32(at + 4), 0x85ebca6b)) >>> 10

/**
 * Returns the kinds of which a value occurs, raw or in hex or base64. A value of two blocks covers an aligned block wherever it lies, so
 * only those are looked up.
 */
export function search(contents, needles) {
  const encode = (value) => [value, ...['hex', 'base64url'].map((encoding) => Buffer.from(value.toString(encoding).slice(0, 20)))]
  const forms = Object.entries(needles).flatMap(([kind, values]) => values.flatMap(encode).map((form) => ({ kind, form })))
  const short = forms.filter(({ form }) => form.length < 2 * block)
  const byHash = new Map()
  const hashes = new Uint8Array(1 << 22)
  for (const { kind, form } of forms) {
    for (let offset = 0; offset < block && form.length >= 2 * block; offset++) {
      const hash = hashBlock(viewOf(form), offset)
      byHash.set(hash, [...byHash.get(hash) ?? [], { kind, form, offset }])
      hashes[hash] = 1
    }
  }
  const found = new Set()
  for (const bytes of contents) {
    for (const { kind, form } of short) if (bytes.includes(form)) found.add(kind)
    const view = viewOf(bytes)
    for (let at = 0; at + block <= bytes.length; at += block) {
      const hash = hashBlock(view, at)
      if (!hashes[hash]) continue
      for (const { kind, form, offset } of byHash.get(hash)) {
        if (!found.has(kind) && form.every((byte, i) => byte === bytes[at - offset + i])) found.add(kind)
      }
    }
    if (found.size === Object.keys(needles).length) break
  }
  return [...found].sort()
}

/** The AES key of a sender's source (RFC 9605 §4.4.2). */
function frameKey({ baseKey, epoch }, leaf, source) {
  const context = Buffer.alloc(10)
  context.writeBigUInt64BE(BigInt((source << 20) | (leaf << 8) | (epoch % 256)))
  context.writeUInt16BE(4, 8)
  return Buffer.from(hkdfSync('sha256', Buffer.from(baseKey), '', Buffer.concat([Buffer.from('SFrame 1.0 Secret key '), context]), 16))
}

/** Leaves out the values that could occur by chance, and those with padding, which `search` would compare with every empty block. */
export const selectRandom = (list) => list.map((bytes) => Buffer.from(bytes)).filter((bytes) => new Set(bytes).size > 12 && !bytes.includes(Buffer.alloc(block)))

/** The keys that a tapped page has kept, with the frame keys of the first two leaves for the sources, by their numbers in the KID. */
export async function keysOf(p, sources) {
  const { keys, epochs } = await p.do(() => JSON.parse(JSON.stringify(window.kept, (_, value) => (value instanceof Uint8Array ? [...value] : value))))
  return {
    frameKeys: epochs.flatMap((epoch) => sources.flatMap((source) => [0, 1].map((leaf) => frameKey(epoch, leaf, source)))),
    groupSecrets: selectRandom([...keys, ...epochs.map((epoch) => epoch.baseKey)]),
  }
}

/** What a tapped page has kept, with the frame keys for a source: 0 is the microphone, 1 the camera. */
export async function secretsOf(p, chat, source) {
  const frames = await until('frames are kept', () => p.do(() => window.kept.frames.length === 30 && window.kept.frames.map((bytes) => [...bytes])))
  return { chat: [Buffer.from(chat)], frames: selectRandom(frames), ...await keysOf(p, [source]) }
}
