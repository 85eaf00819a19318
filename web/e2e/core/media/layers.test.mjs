// What a person sees of others decides what is sent to them, and what the others encode.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, link, pausesOf, pauseWithin, pictures, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { selected } from '../../suites.mjs'

const server = new Server()
let cr
let ff
let room
let ann // Chromium, publishes, and looks at little
let cleo // Firefox, the same
let ben // Chromium, looks

const fps = 12
const small = { width: 420, height: 340 }
const large = { width: 1400, height: 900 }

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  ;[cr, ff] = await Promise.all([chromium(), firefox()])
  const camera = { width: 960, height: 540, fps }
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200, viewport: small, ...camera })
  await ann.do(() => window.sotto.setName('Ann'))
  await ann.do(() => window.sotto.newMeeting())
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  await ann.do(() => window.sotto.join())
  await until('Ann is in', async () => (await ann.state()).media === 'connected')
  room = new URL(ann.page.url()).pathname.split('/').pop()
  cleo = await ff.person('Cleo', link(server, room, 'Cleo'), { tone: 1175, hue: 120, viewport: small, ...camera })
  ben = await cr.person('Ben', link(server, room, 'Ben', '&camera=0'), { tone: 784, hue: 30, viewport: small, ...camera })
  await until('Ben gets both', async () => {
    const got = await ben.received()
    return ['Ann', 'Cleo'].every((name) => got[`${name} camera`]?.frames > 10)
  })
}, { timeout: 240_000 })

after(async () => {
  await Promise.all([cr?.close(), ff?.close()])
  await server.stop()
})

/** How wide the picture of somebody is that comes. */
const width = async (name) => (await ben.received())[`${name} camera`]?.width

/** The layers that a publisher sends, as its browser counts them: rid → what was sent in the last second. */
async function sends(p) {
  const count = () => p.do(async () => {
    const out = {}
    for (const s of (await window.sotto.pc.getStats()).values()) {
      if (s.type === 'outbound-rtp' && s.kind === 'video' && s.rid) out[s.rid] = s.packetsSent
    }
    return out
  })
  const first = await count()
  await new Promise((resolve) => setTimeout(resolve, 1000))
  const then = await count()
  return Object.entries(then).filter(([rid, n]) => n > (first[rid] ?? 0)).map(([rid]) => rid).sort().join('')
}

/** Bytes of pictures that Ben has got. */
const bytes = () => ben.do(async () => {
  let sum = 0
  for (const s of (await window.sotto.pc.getStats()).values()) if (s.type === 'inbound-rtp' && s.kind === 'video') sum += s.bytesReceived
  return sum
})

/** Notes when Ben is shown a new picture of somebody, and when that one's camera has one, from now on. */
async function watch(p) {
  await p.do(() => { window.seen.draws = [] })
  await ben.do((who) => {
    const { id } = window.sotto.roster.find((p) => p.name === who)
    const video = document.querySelector(`.tile[data-participant="${id}"] video`)
    const clock = (now = performance.now()) => performance.timeOrigin + now
    const seen = window.watched = { frames: [clock()], beats: [] }
    const next = (now) => {
      seen.frames.push(clock(now))
      video.requestVideoFrameCallback(next)
    }
    video.requestVideoFrameCallback(next)
    setInterval(() => seen.beats.push(clock()), 20)
  }, p.name)
}

/** The longest time without a new picture since then, in milliseconds, less what the camera or Ben's page paused meanwhile: those are a busy machine's. */
async function frozen(p) {
  const { frames, beats } = await ben.do(() => window.watched)
  const pauses = [...pausesOf(await p.do(() => window.seen.draws), 1000 / fps, 400), ...pausesOf(beats, 20)]
  assert.ok(frames.length > 1, `no picture of ${p.name}`)
  return Math.max(...frames.slice(1).map((to, i) => to - frames[i] - pauseWithin(pauses, frames[i], to)))
}

test('a small tile gets the lowest layer, and nobody encodes more', { timeout: 240_000 }, async () => {
  for (const name of ['Ann', 'Cleo']) await until(`${name} comes small`, async () => (await width(name)) === 240)
  for (const p of [ann, cleo]) await until(`${p.name} sends the lowest layer alone`, async () => (await sends(p)) === 'q')
})

test('a pinned tile gets the highest layer', { timeout: 240_000 }, async () => {
  await ben.page.setViewportSize(large)
  for (const p of [ann, cleo]) {
    await watch(p)
    const { id } = await ben.do((name) => window.sotto.roster.find((o) => o.name === name), p.name)
    await ben.page.hover(`.tile[data-participant="${id}"]`)
    await ben.page.click(`.tile[data-participant="${id}"] .tile-pin`)
    await until(`${p.name} comes large`, async () => (await width(p.name)) === 960)
    const longest = await frozen(p)
    if (selected('timing')) assert.ok(longest < 1000, `${p.name}: ${Math.round(longest)} ms without a picture`)
    await until(`${p.name} sends every layer`, async () => (await sends(p)) === 'fhq')
    await ben.page.mouse.move(5, 5)
    await ben.page.screenshot({ path: join(pictures, `pinned-${p.name.toLowerCase()}.png`) })
  }
  await until('Ann comes smaller again', async () => (await width('Ann')) < 960)
  await until('and encodes less', async () => (await sends(ann)) !== 'fhq')
  await sameSecurityCode([ann, ben, cleo])
})

test('a page in the background gets no pictures, and all of them when it is back', { timeout: 240_000 }, async () => {
  const turn = (visibility) => ben.do((v) => {
    Object.defineProperty(document, 'visibilityState', { value: v, configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))
  }, visibility)
  await turn('hidden')
  await until('nothing comes any more', async () => {
    const start = await bytes()
    await new Promise((resolve) => setTimeout(resolve, 1500))
    return (await bytes()) === start
  })
  await until('Ben hears Ann all the same', async () => Math.abs((await ben.tones()).Ann - ann.tone) <= 12)
  await turn('visible')
  for (const name of ['Ann', 'Cleo']) {
    const start = (await ben.received())[`${name} camera`]?.frames ?? 0
    await until(`${name} moves again`, async () => ((await ben.received())[`${name} camera`]?.frames ?? 0) > start + 10)
  }
})

test('a stopped camera sends nothing, and starts again', { timeout: 240_000 }, async () => {
  const countSent = (p) => p.do(async () => {
    const count = async () => [...(await window.sotto.pc.getStats()).values()]
      .reduce((sum, s) => sum + (s.type === 'outbound-rtp' && s.kind === 'video' ? s.packetsSent : 0), 0)
    const first = await count()
    await new Promise((resolve) => setTimeout(resolve, 3000))
    return await count() - first
  })
  for (const p of [ann, cleo]) {
    await p.do(() => window.sotto.camera(false))
    await until(`${p.name} sends no video`, async () => (await countSent(p)) <= 0)
    await p.do(() => window.sotto.camera(true))
    const start = (await ben.received())[`${p.name} camera`]?.frames ?? 0
    await until(`${p.name} moves again`, async () => ((await ben.received())[`${p.name} camera`]?.frames ?? 0) > start + 10)
  }
})
