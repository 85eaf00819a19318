// During an encrypted meeting, the node's memory, files, database and log hold no key, frame plaintext or chat text. The same search finds
// them in the browser, and finds the frames and the chat on the node once encryption is off.
import assert from 'node:assert/strict'
import { hkdfSync, randomUUID } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, link, sameSecurityCode, Server, until } from './lab.mjs'

const server = new Server('[log]\nlevel = "debug"\n')
let cr

before(async () => {
  await server.start()
  cr = await chromium()
}, { timeout: 120_000 })

after(async () => {
  await cr?.close()
  await server.stop()
})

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

/** In the frame worker: reports a piece of each video frame as the encoder made it. */
function keepFrames() {
  const channel = new BroadcastChannel('frames')
  const { get } = Object.getOwnPropertyDescriptor(RTCEncodedVideoFrame.prototype, 'data')
  const read = ReadableStreamDefaultReader.prototype.read
  ReadableStreamDefaultReader.prototype.read = async function () {
    const result = await read.call(this)
    const data = result.value instanceof RTCEncodedVideoFrame && !result.value.getMetadata().receiveTime && new Uint8Array(get.call(result.value))
    if (data && data.length > 64) channel.postMessage(data.slice(32, 56))
    return result
  }
}

async function tap(page) {
  await page.addInitScript(keepKeys)
  await page.context().route('**/assets/worker-*.js', async (route) => {
    const script = readFileSync(new URL(`../dist${new URL(route.request().url()).pathname}`, import.meta.url), 'utf8')
    await route.fulfill({ contentType: 'text/javascript', body: script.includes('onrtctransform') ? `(${keepFrames})();${script}` : script })
  })
}

function descendants(pid) {
  const children = readdirSync(`/proc/${pid}/task`).flatMap((task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' ').filter(Boolean))
  return [pid, ...children.flatMap(descendants)]
}

/** Yields the writable memory of processes in overlapping chunks. */
function* memoryOf(pids) {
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

function* nodeContents() {
  yield* memoryOf(descendants(server.child.pid))
  for (const entry of readdirSync(server.data, { recursive: true, withFileTypes: true })) {
    if (entry.isFile()) yield readFileSync(join(entry.parentPath, entry.name))
  }
  yield Buffer.from(server.log)
}

/** Returns the kinds of which a value occurs, raw or in hex or base64. */
function search(contents, needles) {
  const forms = (value) => [value, ...['hex', 'base64url'].map((encoding) => Buffer.from(value.toString(encoding).slice(0, 20)))]
  const byPrefix = new Map()
  const prefixes = new Uint8Array(1 << 16)
  for (const [kind, values] of Object.entries(needles)) {
    for (const form of values.flatMap(forms)) {
      byPrefix.set(form.readUInt32LE(0), [...byPrefix.get(form.readUInt32LE(0)) ?? [], [kind, form]])
      prefixes[form.readUInt16LE(0)] = 1
    }
  }
  const found = new Set()
  for (const bytes of contents) {
    for (let i = 0; i + 4 <= bytes.length; i++) {
      if (!prefixes[bytes[i] | (bytes[i + 1] << 8)]) continue
      for (const [kind, form] of byPrefix.get(bytes.readUInt32LE(i)) ?? []) if (form.equals(bytes.subarray(i, i + form.length))) found.add(kind)
    }
    if (found.size === Object.keys(needles).length) break
  }
  return [...found].sort()
}

/** The AES key of a sender's camera (RFC 9605 §4.4.2). */
function frameKey({ baseKey, epoch, ownLeaf }) {
  const context = Buffer.alloc(10)
  context.writeBigUInt64BE(BigInt((1 << 20) | (ownLeaf << 8) | (epoch % 256)))
  context.writeUInt16BE(4, 8)
  return Buffer.from(hkdfSync('sha256', Buffer.from(baseKey), '', Buffer.concat([Buffer.from('SFrame 1.0 Secret key '), context]), 16))
}

async function secretsOf(p, chat) {
  const kept = await until('frames are kept', () => p.do(() => window.kept.frames.length === 30 && JSON.parse(JSON.stringify(
    window.kept, (_, value) => (value instanceof Uint8Array ? [...value] : value)))))
  const random = (list) => list.map((bytes) => Buffer.from(bytes)).filter((bytes) => new Set(bytes).size > 12)
  return {
    chat: [Buffer.from(chat)], frames: random(kept.frames), frameKeys: kept.epochs.map(frameKey),
    groupSecrets: random([...kept.keys, ...kept.epochs.map((epoch) => epoch.baseKey)]),
  }
}

test('the node holds no secret of an encrypted meeting (ME6, ME10)', { timeout: 400_000 }, async () => {
  const small = { width: 320, height: 180 }
  const ann = await cr.person('Ann', `${server.url}/?lang=en&name=Ann`, { tone: 523, hue: 200, ...small, prepare: tap })
  await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  const ben = await cr.person('Ben', link(server, await ann.do(() => window.sotto.state.room), 'Ben'), { tone: 784, hue: 30, ...small })
  await sameSecurityCode([ann, ben])
  const talk = async () => {
    const text = randomUUID()
    await ann.do((line) => window.sotto.chat(line), text)
    await until('Ben reads it', async () => (await ben.state()).chat.includes(`Ann: ${text}`))
    await ann.do(() => { window.kept.frames = [] })
    await ben.seesAndHears([ann])
    return secretsOf(ann, text)
  }

  const secrets = await talk()
  assert.ok(secrets.groupSecrets.length > 20 && secrets.frames.length > 10)
  assert.deepEqual(search(nodeContents(), secrets), [])
  const renderers = descendants(process.pid).filter((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('--type=renderer'))
  assert.deepEqual(search(memoryOf(renderers), secrets), ['chat', 'frameKeys', 'frames', 'groupSecrets'])

  await ann.do(() => window.sotto.setEncryption('off'))
  await until('the fallback', async () => (await ann.encryption()).mode === 'fallback')
  assert.deepEqual(search(nodeContents(), await talk()), ['chat', 'frames'])
})
