// The browser asks before it unloads a meeting, but not for a remote wipe.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after, before, test } from 'node:test'
import { hangUp, inCall } from './calls.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'

const server = new Server()
const options = { timeout: 200_000 }
const questions = []
let browser, alice

const readParticipant = () => alice.page.evaluate(() => window.sotto.state.me)

async function joinMeeting() {
  await alice.click('join')
  await inCall(alice)
}

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau', '/?camera=off')
  await alice.claim(server)
  await alice.click('new')
  await joinMeeting()
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual(alice.errors, [])
})

test('reloading and closing ask during a meeting, and not after it', options, async () => {
  await alice.page.reload() // without a listener, Playwright agrees
  await joinMeeting()
  const participant = await readParticipant()
  alice.page.on('dialog', (dialog) => dialog.dismiss().then(() => questions.push(dialog.type())))
  await alice.page.evaluate(() => location.reload())
  await until('reloading asks', () => questions.length === 1)
  await alice.page.close({ runBeforeUnload: true })
  await until('closing asks', () => questions.length === 2)
  await inCall(alice)
  assert.equal(await readParticipant(), participant)
  await hangUp(alice)
  await alice.page.reload()
  assert.deepEqual(questions.splice(0), ['beforeunload', 'beforeunload'])
})

test('a wipe reloads a meeting without asking', options, async () => {
  await joinMeeting()
  const reloaded = alice.page.waitForEvent('load')
  execFileSync(server.binary, ['ctl', '-data', server.data, 'devices', 'wipe', alice.email])
  await (await alice.page.context().newPage()).goto(server.url, { waitUntil: 'commit' }) // a new page asks for wipes at once
  await reloaded
  assert.deepEqual(questions, [])
})
