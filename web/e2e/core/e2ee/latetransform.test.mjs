// A frame worker that is late, hangs or dies causes no plaintext, also in an engine that passes frames untouched until a transform has
// started. The evidence is what the node counts, and the bytes that it forwards to Ben.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { agree } from './consent.mjs'
import { Node } from './hostilenode.mjs'
import { chromium, link, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { startTransformsLate } from './latetransform.mjs'
import { copyViewerLink, showsText, viewerState, watches } from './viewers.mjs'

const timeout = 240_000
const stallMs = 2500
const small = { width: 160, height: 90, fps: 6 }
const site = 'http://localhost:5180' // an application that uses the SDK
const server = new Server(`[server]\nembedders = ["${site}"]\n`)
let cr

before(async () => {
  await server.start()
  cr = await chromium()
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

async function open(t, name, url, options) {
  const person = await cr.person(name, url, { ...small, ...options })
  t.after(() => person.close())
  return person
}

/** Ben hosts a new meeting. His worker is on time. */
async function hostMeeting(t) {
  const ben = await open(t, 'Ben', `${server.url}/?lang=en&name=Ben`, { tone: 784, hue: 30, prepare: startTransformsLate(0) })
  await ben.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  await sameSecurityCode([ben])
  return { ben, room: await ben.do(() => window.sotto.state.room) }
}

const readLate = (person) => person.do(() => ({ ...window.late, worker: null }))

/** The packets that the node has got from Ann, by source. */
async function countPackets(room) {
  const { tracks = [] } = (await server.people(room)).Ann ?? {}
  return Object.fromEntries(tracks.map(({ source, packets }) => [source, packets]))
}

/** Waits for a stall of Ann's worker. The node must get nothing of the sources during it, and all of them after it. */
async function expectSilenceDuringStall(ann, room, sources) {
  await until('a transform waits for the worker', async () => (await readLate(ann)).waiting > 0)
  const samples = []
  await until('the transforms have started', async () => {
    const packets = await countPackets(room)
    const { startedSources } = await readLate(ann)
    const late = sources.filter((source) => !startedSources.includes(source)) // each may come in an offer of its own
    samples.push(...late.map((source) => packets[source] ?? 0))
    return late.length === 0
  })
  assert.deepEqual(new Set(samples), new Set([0]), `packets of ${sources} at the node before their transforms had started`)
  await until(`the node gets ${sources}`, async () => {
    const packets = await countPackets(room)
    return sources.every((source) => packets[source] > 0)
  })
}

async function expectNoBypass(ann, ben) {
  assert.equal((await readLate(ben)).marked, 0, 'plaintext frames that the node has forwarded')
  assert.deepEqual((await readLate(ann)).bypassed, { sent: 0, received: 0 })
  assert.deepEqual((await ben.encryption()).alarmCounts, {})
}

test('the web client waits for a late worker at a join, a share, a rejoin and the return of encryption', { timeout }, async (t) => {
  const { ben, room } = await hostMeeting(t)
  const node = new Node()
  const prepare = async (page) => {
    await node.attach(page)
    await startTransformsLate(stallMs)(page)
  }
  const ann = await open(t, 'Ann', link(server, room, 'Ann'), { tone: 523, hue: 200, prepare })
  await expectSilenceDuringStall(ann, room, ['microphone', 'camera'])
  await Promise.all([ben.seesAndHears([ann]), ann.seesAndHears([ben])])

  await ann.do(() => {
    navigator.mediaDevices.getDisplayMedia = async () => new MediaStream([
      ...window.lab.moving(320, 180, 'screen').getTracks(), ...(await navigator.mediaDevices.getUserMedia({ audio: true })).getTracks(),
    ])
    void window.sotto.screen(true)
  })
  await expectSilenceDuringStall(ann, room, ['screen', 'screen-audio'])
  await ben.page.waitForSelector('.tile.live[data-kind=screen]')
  await ann.do(() => Promise.all([window.sotto.chooseDevice('camera', 'cam'), window.sotto.chooseDevice('microphone', 'mic')]))
  await ann.do(() => window.sotto.screen(false))

  node.inject({ type: 'media', state: 'failed' })
  await expectSilenceDuringStall(ann, room, ['microphone', 'camera'])
  await sameSecurityCode([ann, ben])

  await ben.do(() => window.sotto.setEncryption('off'))
  await agree(ann, ben)
  await ben.seesAndHears([ann])
  await ben.do(() => window.sotto.setEncryption('preferred'))
  await ann.do(() => void window.sotto.screen(true))
  await expectSilenceDuringStall(ann, room, ['screen', 'screen-audio'])
  await sameSecurityCode([ann, ben])
  await Promise.all([ben.seesAndHears([ann]), ann.seesAndHears([ben])])
  await expectNoBypass(ann, ben)
})

test('the SDK waits for a late worker', { timeout }, async (t) => {
  const { ben, room } = await hostMeeting(t)
  const application = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(5180, '127.0.0.1')
  t.after(() => application.close().closeAllConnections())
  await once(application, 'listening')
  const { token } = await (await ben.page.request.post(`${server.url}/api/v1/meetings/${room}/token`, { data: {} })).json()
  const ann = await open(t, 'Ann', site, { tone: 523, hue: 200, prepare: startTransformsLate(stallMs) })
  await ann.do(async (options) => {
    const { join } = await import(`${options.server}/sdk/v1/sotto.js`)
    void join(options)
  }, { server: server.url, token, name: 'Ann', microphone: true, camera: true })
  await expectSilenceDuringStall(ann, room, ['microphone', 'camera'])
  await ben.seesAndHears([ann])
  await expectNoBypass(ann, ben)
})

test('the viewer page decodes nothing before a late worker has started', { timeout }, async (t) => {
  const { ben } = await hostMeeting(t)
  const vic = await open(t, 'Vic', await copyViewerLink(ben), { prepare: startTransformsLate(stallMs) })
  await watches(vic, [ben])
  assert.equal((await readLate(vic)).bypassed.received, 0)
  await until('the video has its name', async () => (await viewerState(vic)).sender === 'Ben')
})

for (const { fault, language, reason, cause } of [
  {
    fault: 'never answers', language: 'en', reason: 'This browser cannot encrypt your screen',
    cause: () => {
      window.late.stallMs = Infinity
      void window.sotto.screen(true)
    },
  },
  { fault: 'dies', language: 'ja', reason: '映像を暗号化できないため', cause: () => window.late.worker.postMessage({ late: 'crash', stallMs: 0 }) },
]) {
  test(`a worker that ${fault} turns the sources off with the reason, and encryption stays`, { timeout }, async (t) => {
    const { ben, room } = await hostMeeting(t)
    const ann = await open(t, 'Ann', link(server, room, 'Ann').replace('lang=en', `lang=${language}`), { tone: 523, hue: 200, prepare: startTransformsLate(0) })
    await ben.seesAndHears([ann])
    await ann.do(cause)
    await until('a transform waits, or the worker is dead', async () => fault === 'dies' || (await readLate(ann)).waiting > 0)
    await ann.do(() => { window.late.stallMs = 0 })
    await showsText(ann, reason)
    await until('Ann has a new session', () => ann.do(() => window.sotto.stats.rejoins === 1))
    await sameSecurityCode([ann, ben])
    assert.deepEqual(await ann.do(() => Object.values(window.sotto.state.own).map(({ on }) => on)), [false, false, false])
    await ann.seesAndHears([ben])
    await ann.do(() => Promise.all([window.sotto.microphone(true), window.sotto.camera(true)]))
    await ben.seesAndHears([ann])
    await expectNoBypass(ann, ben)
  })
}

test('a worker that dies at every start ends the stay with the reason, and causes no fallback', { timeout }, async (t) => {
  const { ben, room } = await hostMeeting(t)
  const prepare = (page) => page.context().route('**/assets/worker-*.js', async (route) => {
    const isFrameWorker = (await (await route.fetch()).text()).includes('onrtctransform')
    await (isFrameWorker ? route.fulfill({ contentType: 'text/javascript', body: 'throw new Error()' }) : route.continue())
  })
  const ann = await open(t, 'Ann', link(server, room, 'Ann'), { tone: 523, hue: 200, prepare })
  await showsText(ann, 'Encryption keeps stopping in this browser.')
  await sameSecurityCode([ben])
})
