// A meeting of seven: five Go clients that speak on command, and two Chromium pages. It tests the active speaker, screen sharing, hostile
// display names and floods of events.
//
// Other runs check behaviour only. The timing suite repeats each action 20 times and requires the 90th percentile to be under a second.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, before, test } from 'node:test'
import { agree } from '../e2ee/consent.mjs'
import { chromium, link, root, Server, until } from '../../lab/index.ts'
import { selected } from '../../suites.mjs'

const second = 1000
const rounds = selected('timing') ? 20 : 2
const evil = '<img src=x onerror=alert(1)>'
const names = ['Ada', evil, 'W'.repeat(64), '\u05d0\u05d1\u05d2 (you)', '鈴木 一郎']

const scratch = mkdtempSync(join(tmpdir(), 'sotto-members-'))
const server = new Server()
let cr
let ann // looks on
let ben // shares
let members

/** Brings people in; the function returned gives them a command. */
async function bring(room) {
  const child = spawn(join(scratch, 'members'), ['-url', server.url, '-room', room, ...names], { stdio: ['pipe', 'pipe', 'inherit'] })
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const answer = async () => {
    const { value, done } = await answers.next()
    assert.ok(!done, 'the members are gone')
    return value
  }
  assert.equal(await answer(), 'ready')
  const tell = async (command) => {
    child.stdin.write(`${command}\n`)
    assert.equal(await answer(), 'ok')
  }
  return { tell, leave: () => new Promise((resolve) => { child.once('exit', resolve); child.stdin.end() }) }
}

before(async () => {
  const built = spawnSync('go', ['build', '-o', scratch, './bench/members'], { cwd: root, stdio: 'inherit' })
  assert.equal(built.status, 0)
  await server.start()
  cr = await chromium()
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200, fps: 6 })
  // The members do not encrypt.
  const { room, hostToken } = await (await ann.page.request.post(`${server.url}/api/v1/meetings`, { data: { encryption: 'off' } })).json()
  await ann.page.goto(`${server.url}/m/${room}?lang=en&name=Ann#host=${hostToken}`)
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  await ann.do(() => window.sotto.join())
  await agree(ann)
  await until('Ann is in', async () => (await ann.state()).media === 'connected')
  await ann.do(() => window.sotto.microphone(false)) // she and Ben hum all the time
  members = await bring(room)
  ben = await cr.person('Ben', link(server, room, 'Ben', '&camera=off&microphone=off'), { tone: 784, hue: 30, fps: 6 })
  await agree(ben)
  await until('Ben is in', async () => (await ben.state()).media === 'connected')
  await until('everybody sees everybody', async () => (await ann.names()).length === 7 && (await ben.names()).length === 7)
}, { timeout: 240_000 })

after(async () => {
  await members?.leave()
  await cr?.close()
  await server.stop()
  rmSync(scratch, { recursive: true })
})

/** In the timing suite, prints the samples and requires their 90th percentile to be under a second. */
function assertLatency(what, samples) {
  if (!selected('timing')) return
  const p90 = samples.toSorted((a, b) => a - b)[Math.ceil(0.9 * samples.length) - 1]
  console.log(`${what}: p90 ${Math.round(p90)} ms of ${samples.map(Math.round).join(', ')} ms`)
  assert.ok(p90 < second, `${what}: p90 is ${p90} ms`)
}

/** Where everybody stands on the stage. */
const places = (p) => p.do(() => Object.fromEntries([...document.querySelectorAll('.tile:not(.large)')].map((t) => [
  t.dataset.participant, [getComputedStyle(t).getPropertyValue('--x'), getComputedStyle(t).getPropertyValue('--y')].join(' ')])))

const idOf = (p, name) => p.do((name) => window.sotto.roster.find((one) => one.name === name).id, name)

test('the active speaker gets the large tile, and no other tile moves (C11)', { timeout: 120_000 }, async () => {
  await ann.do(() => window.sotto.look({ layout: 'sidebar', self: 'tile' }))
  const took = []
  let large = ''
  let before = {}
  for (let i = 0; i <= rounds; i++) {
    const speaker = await idOf(ann, names[i % names.length])
    const seen = ann.meets(`.tile.large[data-participant="${speaker}"]`)
    const from = Date.now()
    await members.tell(`speak ${i % names.length}`)
    took.push((await seen) - from)
    const now = await places(ann)
    if (i > 0) {
      const moved = Object.keys(now).filter((id) => id !== large && id !== speaker && now[id] !== before[id])
      assert.deepEqual(moved, [], 'who neither spoke nor speaks has moved')
    }
    [large, before] = [speaker, now]
  }
  took.shift() // the first of all is large while nobody has spoken
  assertLatency('speaker change', took)
  await members.tell('speak -1')
  await ann.do(() => window.sotto.look({ layout: 'auto', self: 'auto' }))
})

test('a shared screen is shown and removed (C11)', { timeout: 120_000 }, async () => {
  const id = await idOf(ann, 'Ben')
  const took = []
  for (let i = 0; i < rounds; i++) {
    const seen = ann.meets(`.tile.live[data-participant="${id}"][data-kind=screen]`)
    const from = Date.now()
    await ben.do(() => window.sotto.screen(true))
    took.push((await seen) - from)
    await ben.do(() => window.sotto.screen(false))
    await until('it is gone', () => ann.do(() => !document.querySelector('[data-kind=screen]')))
  }
  assertLatency('screen share', took)
})

test('traps for names and floods of everything: all is shown as written, bounded, and a host ends it (C11)', { timeout: 180_000 }, async () => {
  const shown = await ann.do(() => [...document.querySelectorAll('.tile .plate-name')].map((n) => n.textContent))
  for (const name of names) assert.ok(shown.includes(name), `${name} in ${shown}`)
  await members.tell('flood 1 12')
  await until('the last of it has come', async () => (await ann.names()).includes('Flood 11'))
  const { chat, notices, images, reactions } = await ann.do(() => ({
    chat: window.sotto.state.chat.length, notices: document.querySelectorAll('.notice').length, images: document.images.length,
    reactions: document.querySelectorAll('.reaction').length,
  }))
  assert.ok(chat >= 12 && notices <= 4 && reactions <= 40 && images === 0, JSON.stringify({ chat, notices, images, reactions }))
  const flooder = await idOf(ann, 'Flood 11')
  const lags = []
  while (lags.length < rounds) {
    lags.push(await ann.do(() => new Promise((resolve) => {
      const from = performance.now()
      setTimeout(() => resolve(performance.now() - from), 0)
    })))
  }
  assertLatency('event loop lag', lags)
  await ann.do((id) => window.sotto.remove(id), flooder)
  for (const p of [ann, ben]) await until('the flooder is gone', async () => !(await p.names()).includes('Flood 11'))
  await until('Ann is still in', async () => (await ann.state()).media === 'connected')
})
