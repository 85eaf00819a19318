// Browsers stay in an encrypted meeting while the server upgrades in place, and wait for a server that is overloaded.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, firefox, link, pictures, sameSecurityCode, Server, until } from '../../lab/index.ts'

const server = new Server('[turn]\nenabled = true\n')
const small = { width: 320, height: 180 }
const timeout = 240_000
let cr
let ff
let room
let people = []

const ctl = async (...args) => JSON.parse((await promisify(execFile)(server.binary, ['ctl', '-data', server.data, '-json', ...args])).stdout)
const stats = (p) => p.do(() => window.sotto.stats)

function useRelayOnly() {
  const Native = window.RTCPeerConnection
  window.RTCPeerConnection = class extends Native {
    constructor(configuration) {
      super({ ...configuration, iceTransportPolicy: 'relay' })
    }
  }
}

async function checkMedia() {
  for (const p of people) await p.seesAndHears(people.filter((other) => other !== p))
}

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  ;({ room } = await ctl('conferences', 'open'))
  cr = await chromium()
  ff = await firefox()
}, { timeout })

after(async () => {
  await cr?.close()
  await ff?.close()
  await server.stop()
})

test('an overloaded server is tried again when it says, with a countdown', { timeout }, async () => {
  const asked = []
  const refuseOnce = (route) => {
    if (asked.push(Date.now()) > 1) return route.continue()
    return route.fulfill({ status: 503, headers: { 'retry-after': '4' }, json: { error: { code: 'unavailable', message: 'overloaded' } } })
  }
  const ann = await cr.person('Ann', link(server, room, 'Ann'), { tone: 523, hue: 200, ...small, prepare: (page) => page.route('**/token', refuseOnce) })
  people = [ann]
  await ann.meets('.waits', 'The server is busy')
  await ann.page.screenshot({ path: join(pictures, 'server-busy.png') })
  await until('Ann joins', async () => (await ann.state()).media === 'connected')
  assert.ok(asked[1] - asked[0] >= 4000, `asked again after ${asked[1] - asked[0]} ms`)
})

test('two upgrades cause no offer, and only an ICE restart for a relayed browser', { timeout }, async () => {
  const [ann] = people
  const ben = await ff.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, ...small })
  const relayed = await cr.person('Cleo', link(server, room, 'Cleo'), { tone: 1175, hue: 120, ...small, prepare: (page) => page.addInitScript(useRelayOnly) })
  people = [ann, ben, relayed]
  const code = await sameSecurityCode(people)
  await checkMedia()
  const initial = await Promise.all(people.map(stats))
  const chat = []
  for (const round of [1, 2]) {
    const upgrading = ctl('node', 'upgrade')
    await ben.do((text) => window.sotto.chat(text), `round ${round}`)
    chat.push(`Ben: round ${round}`)
    const result = await upgrading
    assert.deepEqual([result.sessions, result.warnings], [3, []])
    for (const p of people) await until(`${p.name} has resumed`, async () => (await stats(p)).resumes >= round)
    await checkMedia()
  }
  for (const [i, p] of people.entries()) {
    const { offers, rejoins } = await stats(p)
    assert.equal(rejoins, 0, p.name)
    assert.equal(offers > initial[i].offers, p === relayed, `${p.name}: ${offers - initial[i].offers} further offers`)
    assert.deepEqual((await p.state()).chat, chat, p.name)
    assert.deepEqual((await p.encryption()).alarms, [], p.name)
  }
  assert.equal(await sameSecurityCode(people), code)
})

test('the original process stops the server and exits with its status', { timeout }, async () => {
  server.child.kill('SIGTERM')
  assert.equal(await server.gone, 0)
  await until('Ann notices', async () => (await people[0].state()).link !== 'open')
})

test('a server that has restarted without its database says so', { timeout }, async () => {
  const [ann] = people
  const error = { code: 'unavailable', message: "the server's database is unavailable", cause: 'database-unavailable' }
  await ann.page.route('**/token', (route) => route.fulfill({ status: 503, headers: { 'retry-after': '5' }, json: { error } }))
  server.child.kill('SIGTERM')
  await ann.meets('body', 'database is failing over or restarting')
})
