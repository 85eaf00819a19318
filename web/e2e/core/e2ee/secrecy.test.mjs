// During an encrypted meeting, the node's memory, files, database and log hold no key, no chat text, and no plaintext of the microphone,
// the camera, or a shared screen and its audio. The same search finds the keys in the browser, and all the rest on the node once
// encryption is off.
import assert from 'node:assert/strict'
import { randomBytes, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { agree } from './consent.mjs'
import { chromium, link, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { contentsOf, descendants, keysOf, memoryOf, search, selectRandom, tapWith } from '../../lab/secrets.mjs'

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

// The node reuses the buffer of an audio packet at once, so a second source of audio would hide the first. Each round has one.
const rounds = [['camera', 'microphone'], ['screen', 'screen-audio']]

const startSources = (person, sources) => person.do(async (isSharing) => {
  await window.sotto.microphone(!isSharing)
  await window.sotto.screen(isSharing)
}, sources.includes('screen'))

/** In the frame worker: reports a piece of each own frame as the encoder made it. */
function reportSamples() {
  const channel = new BroadcastChannel('samples')
  self.addEventListener('rtctransform', ({ transformer: { options: { source }, readable } }) => {
    if (!source) return
    const reader = readable.getReader()
    const read = reader.read.bind(reader)
    readable.getReader = () => reader
    reader.read = async () => {
      const result = await read()
      const data = new Uint8Array(result.value?.data ?? 0)
      // The piece must lie in one packet, and in the primary block of RED, which comes last.
      const piece = result.value instanceof RTCEncodedVideoFrame ? data.slice(32, 56) : data.slice(-24)
      if (piece.length === 24) channel.postMessage({ source, piece: [...piece] })
      return result
    }
  })
}

/** In the page: keeps those pieces, and makes a shared screen small and audible. */
function keepSamples() {
  window.samples = {}
  new BroadcastChannel('samples').onmessage = ({ data: { source, piece } }) => (window.samples[source] ??= []).push(piece)
  navigator.mediaDevices.getDisplayMedia = async () => {
    const stream = window.lab.moving(320, 180, 'screen')
    const context = new AudioContext()
    const oscillator = new OscillatorNode(context, { type: 'sawtooth', frequency: 311 })
    stream.addTrack(oscillator.connect(context.createMediaStreamDestination()).stream.getAudioTracks()[0])
    oscillator.start()
    return stream
  }
}

/** Copies the node's memory and files. It is stopped meanwhile, or it would reuse the buffers of the frames that are searched for. */
function nodeContents() {
  server.child.kill('SIGSTOP')
  try {
    return Array.from(contentsOf(server, descendants(server.child.pid)), (chunk) => Buffer.from(chunk))
  } finally {
    server.child.kill('SIGCONT')
  }
}

/** Lets Ann's chat and sources reach Ben. Returns a copy of the node's contents, and what to search it for. */
async function sampleMeeting(ann, ben, sources) {
  const text = randomUUID()
  await ann.do((line) => {
    window.samples = {}
    return window.sotto.chat(line)
  }, text)
  await until('Ben reads it', async () => (await ben.state()).chat.includes(`Ann: ${text}`))
  if (sources.includes('microphone')) await ben.seesAndHears([ann])
  const countReceived = async () => {
    const received = await ben.received()
    return sources.map((source) => received[`Ann ${source}`]?.[source === 'camera' || source === 'screen' ? 'frames' : 'packets'] ?? 0)
  }
  const counts = await countReceived()
  await until('Ben receives every source', async () => (await countReceived()).every((count, i) => count > counts[i] + 10))
  // A frame that changes little is too short to be a sample.
  await until('every source has enough samples', async () => {
    const samples = await ann.do(() => window.samples)
    return sources.every((source) => selectRandom(samples[source] ?? []).length > 5)
  })

  const contents = nodeContents()
  // The node holds an audio packet only briefly, so the samples must reach up to the time of the copy.
  const samples = await ann.do(() => window.samples)
  const secrets = { chat: [Buffer.from(text)], ...await keysOf(ann, [0, 1, 2, 3]) }
  for (const source of sources) secrets[source] = selectRandom(samples[source])
  return { contents, secrets }
}

test('the search finds a value at every offset, in every encoding', () => {
  for (const length of [6, 15, 16, 24]) {
    const value = randomBytes(length)
    const forms = [value, Buffer.from(value.toString('hex')), Buffer.from(value.toString('base64url'))]
    for (let offset = 0; offset < 24; offset++) {
      const form = forms[offset % 3]
      assert.deepEqual(search([Buffer.concat([randomBytes(offset), form])], { value: [value], other: [randomBytes(length)] }), ['value'])
    }
  }
})

// Rows A6, TD3 and ME1.
test('the node holds no secret of an encrypted meeting (ME6, ME10)', { timeout: 400_000 }, async (t) => {
  const small = { width: 320, height: 180 }
  const ann = await cr.person('Ann', `${server.url}/?lang=en&name=Ann`, { tone: 523, hue: 200, ...small, prepare: tapWith(reportSamples) })
  await ann.do(keepSamples)
  await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  const room = await ann.do(() => window.sotto.state.room)
  const ben = await cr.person('Ben', link(server, room, 'Ben', '&microphone=off&camera=off'), { tone: 784, hue: 30, ...small })
  await sameSecurityCode([ann, ben])

  for (const sources of rounds) {
    await startSources(ann, sources)
    for (let copy = 0; copy < 2; copy++) { // video may have taken the buffer of the last audio packet
      const { contents, secrets } = await sampleMeeting(ann, ben, sources)
      assert.ok(secrets.groupSecrets.length > 20)
      assert.deepEqual(search(contents, secrets), [])
    }
  }
  const { frameKeys, groupSecrets } = await keysOf(ann, [0, 1, 2, 3])
  const renderers = descendants(process.pid).filter((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('--type=renderer'))
  assert.deepEqual(search(memoryOf(renderers), { frameKeys, groupSecrets }), ['frameKeys', 'groupSecrets'])

  await ann.do(() => window.sotto.setEncryption('off'))
  await agree(ann, ben)
  for (const sources of rounds) {
    await startSources(ann, sources)
    const expected = ['chat', ...sources].sort()
    let found = []
    for (let copy = 1; copy <= 20 && found.length < expected.length; copy++) {
      const { contents, secrets } = await sampleMeeting(ann, ben, sources)
      found = search(contents, secrets)
      t.diagnostic(`copy ${copy} without encryption holds: ${found.join(', ')}`)
    }
    assert.deepEqual(found, expected)
  }
})
