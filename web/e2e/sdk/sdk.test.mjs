// Row BT10: pages that use the SDK, in Vite's development server at another origin, meet the web client.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, link, pictures, Server, until } from '../lab/index.ts'
import { Project } from './sdkproject.mjs'

const site = 'http://localhost:5180'
const server = new Server(`[server]\nembedders = ["${site}"]\n`)
let project
let cr
let ff
let room
let ann // draws the meeting herself
let ben // came by the link
let cleo // Firefox, has the room in a frame
const frameOf = (p) => p.page.frames().find((f) => f.url().includes('/embed/'))

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  project = await Project.install(server)
  room = await project.startBackEnd()
  ;[cr, ff] = await Promise.all([chromium(), firefox()])
}, { timeout: 120_000 })

after(async () => {
  await Promise.all([cr?.close(), ff?.close()])
  await project?.remove()
  await server.stop()
})

/** What the tiles of the page show: by name, whether a moving picture is to be seen. */
const tiles = (p) => p.do(async () => {
  const out = {}
  for (const figure of document.querySelectorAll('figure')) {
    const video = figure.querySelector('video')
    const before = video.getVideoPlaybackQuality().totalVideoFrames
    await new Promise((r) => setTimeout(r, 400))
    out[figure.textContent] = getComputedStyle(video).visibility === 'visible' && video.videoWidth > 0 && video.getVideoPlaybackQuality().totalVideoFrames > before
  }
  return out
})

// Row C12, too: the client in TypeScript, with tokens that a back end has got.
test('a page of another site joins by token and shows tiles (BT10)', { timeout: 180_000 }, async () => {
  ann = await cr.person('Ann', `${site}/`, { tone: 523, hue: 200 })
  await ann.page.fill('[name=name]', 'Ann')
  await ann.page.click('#join button')
  await until('Ann sees herself', async () => (await tiles(ann))['Ann (you)'])
  ben = await cr.person('Ben', link(server, room, 'Ben', `#token=${await (await fetch(`${site}/token?name=Ben`)).text()}`), { tone: 784, hue: 30 })
  await until('Ann sees Ben move', async () => (await tiles(ann)).Ben)
  await ben.seesAndHears([ann])
  await ann.meets('#notice', 'Ben has the meeting\'s keys')

  await ben.do(() => window.sotto.chat('hello'))
  await until('Ann reads what Ben writes', () => ann.do(() => document.querySelector('#notice').textContent === 'Ben: hello'))
  await ann.page.click('[name=microphone]')
  await until('Ben sees Ann muted', () => ben.muted('Ann'))
  await ann.page.click('[name=screen]')
  await until('Ben sees the screen of Ann', async () => ((await ben.received())['Ann screen']?.frames ?? 0) > 5)
})

test('the room stands in the page of another site (BT10)', { timeout: 180_000 }, async () => {
  cleo = await ff.person('Cleo', `${site}/room.html?name=Cleo`, { tone: 1175, hue: 120 })
  const frame = await until('the room', () => frameOf(cleo))
  await until('the picture of Cleo', () => frame.evaluate(() => document.querySelector('video')?.videoWidth > 0))
  assert.equal(await frame.evaluate(() => document.querySelector('.head').checkVisibility()), false)
  await frame.evaluate(() => document.querySelector('[data-action=join]').click())
  await until('Cleo sees both', () => frame.evaluate(() => document.querySelectorAll('.tile.live[data-kind=person]').length === 3))
  await until('the page around knows', () => cleo.do(() => /^Participants: .*Cleo/.test(document.querySelector('#notice').textContent)))
  await until('Ann sees Cleo', async () => (await tiles(ann)).Cleo)
  await cleo.page.screenshot({ path: join(pictures, 'embedded.png') })
  await cleo.do(() => document.querySelector('sotto-room').camera(false))
  await until('her camera is off', async () => (await tiles(ann)).Cleo === false)
  await cleo.do(() => document.querySelector('sotto-room').leave())
  await until('she is gone', async () => !('Cleo' in await tiles(ann)))
})

test('Firefox measures the level of its own audio', { timeout: 120_000 }, async () => {
  const dora = await ff.person('Dora', `${site}/`, { tone: 660, hue: 60 })
  await dora.do(async (given) => {
    const { Meeting } = await import(`${given.server}/sdk/v1/sotto.js`)
    window.measured = new Meeting({ ...given, name: 'Dora', token: await (await fetch('/token?name=Dora')).text() })
    await window.measured.join()
    await window.measured.tracks.publish('microphone', (await navigator.mediaDevices.getUserMedia({ audio: true })).getTracks()[0])
  }, { server: server.url, room })
  await until('a level', () => dora.do(async () => (await window.measured.tracks.measure(window.measured.me, 'microphone'))?.audioLevel > 0.01))
  await dora.do(() => window.measured.leave())
})

test('a site that is not named gets neither the room, nor the SDK, nor a connection (BT10)', { timeout: 60_000 }, async () => {
  const eve = await cr.person('Eve', site.replace('localhost', '127.0.0.1'), {}) // the same pages, another origin
  const refused = await eve.do(async ({ server, id }) => {
    const script = await import(`${server}/sdk/v1/sotto.js`).then(() => 'loads', () => 'refused')
    const socket = await new Promise((resolve) => {
      const s = new WebSocket(`${server.replace('http', 'ws')}/ws`, 'sotto.v1')
      s.onopen = () => resolve('opens')
      s.onerror = () => resolve('refused')
    })
    const frame = document.createElement('iframe')
    frame.src = `${server}/embed/${id}`
    await new Promise((resolve) => { frame.onload = resolve; document.body.append(frame) })
    return { script, socket }
  }, { server: server.url, id: room })
  assert.deepEqual(refused, { script: 'refused', socket: 'refused' })
  assert.match(eve.page.frames()[1].url(), /^chrome-error:/)
  await eve.close()
})

test('who leaves gives the devices back', { timeout: 60_000 }, async () => {
  await ann.page.click('[name=leave]')
  await until('Ann is out', () => ann.do(() => /over \(left\)/.test(document.querySelector('#notice').textContent)))
  await until('Ben is alone', async () => (await ben.names()).length === 1)
})
