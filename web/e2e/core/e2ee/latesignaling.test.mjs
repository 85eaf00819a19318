// While signaling is late, the node's media reaches slots that the client still takes for someone else's. That hides video and raises no
// warning. A node that withholds the same events from a live connection raises one.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { Node } from './hostilenode.mjs'
import { chromium, firefox, link, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { unless } from '../../suites.mjs'
import { copyViewerLink, viewerState, watches } from './viewers.mjs'

const timeout = 240_000
const small = { width: 160, height: 90, fps: 6 }
const server = new Server()
let cr

before(async () => {
  await server.start()
  cr = await chromium()
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

/** Holds back everything that the node sends over TCP, in order. */
class Stall {
  released = Promise.resolve()

  attach = (page) => page.routeWebSocket(/\/ws$/, (client) => {
    client.connectToServer().onMessage((text) => void this.released.then(() => client.send(text)))
  })

  start(ms) {
    return this.released = pause(ms)
  }
}

async function open(t, browser, name, url, options) {
  const person = await browser.person(name, url, { ...small, ...options })
  t.after(() => person.close().catch(() => undefined))
  return person
}

async function hostMeeting(t) {
  const ann = await open(t, cr, 'Ann', `${server.url}/?lang=en&name=Ann`, { tone: 523, hue: 0 })
  await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  await sameSecurityCode([ann])
  return { ann, room: await ann.do(() => window.sotto.state.room) }
}

/** In the page: notes the color of the wall in every video, with the name on its tile. */
function watchColors() {
  window.colors = new Set()
  const context = new OffscreenCanvas(16, 9).getContext('2d', { willReadFrequently: true })
  setInterval(() => {
    for (const video of document.querySelectorAll('.tile:not(.self) video')) {
      context.clearRect(0, 0, 16, 9)
      context.drawImage(video, 0, 0, 16, 9)
      const [red, , blue] = context.getImageData(0, 7, 1, 1).data
      if (Math.abs(red - blue) > 15) window.colors.add(`${video.closest('.tile').getAttribute('aria-label').match(/Ann|Cleo/)} ${red > blue ? 'red' : 'blue'}`)
    }
  }, 20)
}

/** Ben is with Ann, whose wall is red. `move` sends him to Cleo, whose wall is blue, and who then gets Ann's slots. */
async function meetInTwoRooms(t, prepare, browser = cr) {
  const { ann, room } = await hostMeeting(t)
  const cleo = await open(t, cr, 'Cleo', link(server, room, 'Cleo'), { tone: 1175, hue: 200 })
  await sameSecurityCode([ann, cleo])
  await ann.do((id) => window.sotto.openBreakouts([{ name: 'Side', participants: [id] }], 0), (await cleo.state()).me)
  const side = await until('Cleo is in the breakout room', () => cleo.do(() => window.sotto.state.breakout))
  const ben = await open(t, browser, 'Ben', link(server, room, 'Ben', '&microphone=off&camera=off'), { prepare })
  await ben.seesAndHears([ann])
  await ben.do(watchColors)
  await until('Ben has seen Ann’s wall', () => ben.do(() => window.colors.size > 0))
  const { me } = await ben.state()
  return { ann, ben, cleo, move: (to = side) => ann.do(([id, participant]) => window.sotto.move(id, participant), [to, me]) }
}

const listColors = (person) => person.do(() => [...window.colors].sort())

async function expectCleoWithoutWarning(ben, cleo) {
  await ben.seesAndHears([cleo])
  await until('Ben has seen Cleo’s wall', async () => (await listColors(ben)).includes('Cleo blue'))
  assert.deepEqual((await ben.encryption()).alarmCounts, {})
  assert.deepEqual(await listColors(ben), ['Ann red', 'Cleo blue'])
}

test('a move while TCP is stalled raises no warning', { timeout }, async (t) => {
  const stall = new Stall()
  const { ben, cleo, move } = await meetInTwoRooms(t, stall.attach)
  await Promise.all([stall.start(9000), move()])
  await expectCleoWithoutWarning(ben, cleo)
  assert.equal(await ben.do(() => window.sotto.stats.rejoins), 0)
})

test('a move while the page is stalled raises no warning', { timeout }, async (t) => {
  const { ben, cleo, move } = await meetInTwoRooms(t)
  const stalled = ben.do(() => { for (const end = performance.now() + 8000; performance.now() < end;); })
  await pause(500)
  await Promise.all([stalled, move()])
  await expectCleoWithoutWarning(ben, cleo)
})

test('a reused slot shows nothing of its previous owner in Firefox', { skip: unless('e2ee'), timeout }, async (t) => {
  const ff = await firefox()
  t.after(() => ff.close())
  const { ann, ben, cleo, move } = await meetInTwoRooms(t, undefined, ff)
  await move()
  await ben.seesAndHears([cleo])
  await move('')
  await ben.seesAndHears([ann])
  await move()
  await expectCleoWithoutWarning(ben, cleo)
})

for (const ignores of [[], ['ping']]) {
  test(`a node that withholds a move and ignores [${ignores}] is reported, and its video is not shown`, { skip: ignores.length > 0 && unless('e2ee'), timeout }, async (t) => {
    const node = new Node()
    const { ben, cleo, move } = await meetInTwoRooms(t, (page) => node.attach(page))
    node.rewrite = (frame) => (frame.re === undefined ? null : frame)
    node.ignores = ignores
    const keepAlive = setInterval(() => node.inject({ type: 'quality', tracks: [] }), 500)
    t.after(() => clearInterval(keepAlive))
    await move()
    // A client would ask for the video that it shows.
    const { id: track } = await cleo.do(() => window.sotto.roster.find((p) => p.name === 'Cleo').tracks.find(({ kind }) => kind === 'video'))
    await ben.do((id) => window.sotto.ask('view', { views: [{ track: id, width: 160, height: 96 }] }), track)
    await until('Ben is warned', async () => (await ben.encryption()).alarms.some(({ kind, name }) => kind === 'swapped' && name === 'Ann'), 90_000)
    assert.ok(node.last('slots').slots.some((slot) => slot.track === track), 'the node forwards Cleo’s video')
    assert.deepEqual(await listColors(ben), ['Ann red'])
  })
}

test('a viewer whose keys are late gets no warning, and one whose keys are withheld does', { timeout }, async (t) => {
  const { ann } = await hostMeeting(t)
  const stall = new Stall()
  let withholds = false
  const prepare = (page) => page.route('**/keys?*', async (route) => {
    const response = await route.fetch()
    await stall.released
    await route.fulfill(withholds ? { json: { keys: [] } } : { response })
  })
  const vic = await open(t, cr, 'Vic', await copyViewerLink(ann), { prepare })
  t.after(() => vic.page.unrouteAll({ behavior: 'ignoreErrors' }).catch(() => undefined))
  const changeKeys = () => ann.do(() => window.sotto.ask('e2ee.reset', { epoch: window.sotto.state.encryption.epoch }))
  await watches(vic, [ann])
  await Promise.all([stall.start(12_000), changeKeys()])
  await watches(vic, [ann])
  assert.equal((await viewerState(vic)).alarms, 0)
  withholds = true
  await changeKeys()
  await until('Vic is warned', async () => (await viewerState(vic)).alarm === 'undecryptable')
})

test('a viewer whose requests for keys fail is warned', { skip: unless('e2ee'), timeout }, async (t) => {
  const { ann } = await hostMeeting(t)
  const vic = await open(t, cr, 'Vic', await copyViewerLink(ann))
  await watches(vic, [ann])
  await vic.page.route('**/keys?*', (route) => route.fulfill({ status: 500, json: {} }))
  const readEpoch = () => ann.do(() => window.sotto.state.encryption.epoch)
  for (let change = 0; change < 2; change++) { // the request that is already waiting gets the first key
    const epoch = await readEpoch()
    await until('the keys have changed', async () => {
      await ann.do((epoch) => window.sotto.ask('e2ee.reset', { epoch }), epoch)
      return await readEpoch() > epoch
    })
  }
  await until('Vic is warned', async () => (await viewerState(vic)).alarm === 'undecryptable', 90_000)
})
