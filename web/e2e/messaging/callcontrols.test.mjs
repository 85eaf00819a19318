// The sources with which a call starts, and a call on a phone: beside a conversation, and while locked.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { answerCall, hangUp, outOfCall } from './calls.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { checkScreen, phone as small } from '../core/meetings/meetingui.mjs'
import { Device } from './messaging.mjs'
import { refreshTokens, runCtl } from '../identity/policylab.mjs'

const server = new Server()
const options = { timeout: 180_000 }
let browser, alice, phone

const visit = ({ page }, path) => page.click(`.shell-nav a[href^="${path}"]`)
const readSources = ({ page }) => page.evaluate(() => ['microphone', 'camera'].filter((source) => window.sotto.state.own[source].on))

async function connectAudioCall() {
  await alice.click('start-audio-call')
  await answerCall(phone)
  assert.deepEqual(await Promise.all([alice, phone].map(readSources)), [['microphone'], ['microphone']])
}

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  [alice, phone] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, '/', { viewport: small, scheme: 'dark' })))
  await alice.claim(server)
  await phone.signUp(await alice.invite(phone.email))
  await visit(alice, '/messages')
  await alice.click('new-conversation')
  await alice.click('new-direct', alice.page.locator('.menu'))
  await alice.pickPerson('Bob', 'Bob')
  await alice.see('.msg-who h2', 'Bob Ito')
  await checkScreen(alice, 'call-buttons-phone')
}, options)

after(() => Promise.all([browser?.close(), server.stop()]))

test('an audio call leaves the camera off', options, connectAudioCall)

test('a call does not cover the conversation on a phone', options, async () => {
  await visit(phone, '/messages')
  await until('the call is a one-line bar above the conversation', async () => {
    const [bar, header] = await Promise.all(['.meeting.floating', '.msg-main .msg-bar'].map((selector) => phone.page.locator(selector).boundingBox()))
    return bar.height < 60 && bar.y + bar.height <= header.y
  })
  await phone.page.waitForFunction(() => [...document.querySelectorAll('audio[data-mid]')].some((audio) => !audio.paused))
  await checkScreen(phone, 'call-bar-phone')
  await phone.click('toggle-window')
  await phone.see('.floating .tile', 'Alice Moreau')
  assert.equal((await phone.page.locator('.msg-main .msg-bar').boundingBox()).y, 0)
  await checkScreen(phone, 'call-window-phone')
})

test('the caller hangs up without choosing a new host', options, async () => {
  await alice.click('leave')
  await Promise.all([alice, phone].map(outOfCall))
  await connectAudioCall()
})

test('muting does not carry over to the next call', options, async () => {
  await phone.click('microphone')
  await until('the microphone is off', async () => (await readSources(phone)).length === 0)
  await hangUp(phone)
  await outOfCall(alice)
  await connectAudioCall()
})

test('the lock explains itself during a call, and says when the chat is posted', options, async () => {
  await runCtl(server, 'devices', 'policy', '--lock', '5m')
  await refreshTokens(phone)
  const banner = await phone.see('.lock-banner', /Set up the lock.*chat is posted to the space after you unlock/)
  await checkScreen(phone, 'call-locked-phone')
  await banner.click()
  await phone.see('[data-dialog=lock]')
})
