// Telephone calls between a desk phone and browsers, with the browser's own media APIs.
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, beforeEach, test } from 'node:test'
import { promisify } from 'node:util'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { hangUp, listenForSounds, prompt, stopsRinging } from '../messaging/calls.mjs'
import { agree } from '../core/e2ee/consent.mjs'
import { DeskPhone, deskTone, hears, makeMicrophoneFile, microphoneTone } from './deskphone.mjs'
import { chromium, chromiumFlags, Server, until } from '../lab/index.ts'
import { call as callApi } from '../recording/library.mjs'
import { checkScreen, laptop, phone as small } from '../core/meetings/meetingui.mjs'
import { Device } from '../messaging/messaging.mjs'
import { phoneTone, startPhone } from './phone.mjs'
import { needsTool } from '../lab/require.mjs'
import { descendants } from '../lab/secrets.mjs'
import { actAsSystem, interceptCapture } from '../lab/systemevents.mjs'

const server = new Server('[sip]\nenabled = true\n')
const options = { timeout: 180_000, skip: needsTool('baresip') }
const badge = '.shell-nav a[href="/calls"] .shell-badge'
const desk = new DeskPhone() // Bob's, at extension 202
let browser, alice, bob, approval

const certifyGateway = () => approval ??= approveConnector(server, 'telephone', join(server.data, 'sip/service.key'))
const ctl = async (...args) => (await promisify(execFile)(server.binary, ['ctl', 'sip', ...args, '-config', server.config, '-data', server.data])).stdout
const addAlice = () => ctl('extensions', 'set', '201', `user=${alice.email}`, 'displayName=Alice Moreau', 'number=+12025550101')
const visit = ({ page }, path) => page.click(`.shell-nav a[href="${path}"]`)
const inPhase = (device, phase, text) => device.see(`.telephone-call[data-phase=${phase}]`, text)
const isIdle = ({ page }) => page.locator('.telephone-call:not([data-phase=ended])').first().waitFor({ state: 'detached' })

async function dial({ page }, number) {
  await page.fill('.dial-pad input', number)
  await page.keyboard.press('Enter')
}

async function answerDesk() {
  desk.send('dial', '201')
  await alice.click('answer-call')
  await Promise.all([desk.awaitEvent('CALL_ESTABLISHED'), inPhase(alice, 'connected')])
}

async function restartGateway() {
  const pid = descendants(server.child.pid).find((id) => readFileSync(`/proc/${id}/cmdline`, 'utf8').includes('\0sip\0'))
  process.kill(Number(pid), 'SIGUSR1')
  await until('the gateway has exited', () => !descendants(server.child.pid).includes(pid))
}

before(async () => {
  if (options.skip) return
  await server.start()
  const [microphone, password] = ['microphone.wav', 'password'].map((name) => join(server.data, name))
  writeFileSync(microphone, makeMicrophoneFile())
  writeFileSync(password, 'a-long-phone-password')
  // One page's output must not be the echo reference of the other.
  const separateEcho = `${chromiumFlags.find((flag) => flag.startsWith('--disable-features='))},ChromeWideEchoCancellation`
  browser = await chromium({ devices: 1, more: [separateEcho, `--use-file-for-fake-audio-capture=${microphone}`] })
  alice = await Device.open(browser, server, 'Alice Moreau', '/?camera=off', { viewport: laptop })
  bob = await Device.open(browser, server, 'Bob Ito', '/?camera=off', { viewport: small, locale: 'ja-JP', scheme: 'dark' })
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await until('the gateway is ready', async () => /sip: ready/.test(await server.text('/readyz')))
  await ctl('policy', 'set', 'region=US')
  await ctl('calling', 'set', 'ringSeconds=120')
  await addAlice()
  await ctl('extensions', 'set', '202', `user=${bob.email}`, 'displayName=Bob Ito')
  await ctl('accounts', 'set', 'bob', `user=${bob.email}`, `passwordFile=${password}`, 'allowMd5=true', 'requireTls=false', 'srtp=preferred')
  await desk.start('<sip:bob@198.18.0.1>;auth_pass=a-long-phone-password')
  await until('the desk phone is registered', async () => /baresip/.test(await ctl('registrations')))
  await Promise.all([alice, bob].map((device) => visit(device, '/calls')))
}, options)

beforeEach((t) => t.name.includes('uncertified') || certifyGateway())

after(async () => {
  desk.stop()
  await browser?.close()
  await server.stop()
  assert.deepEqual([alice, bob].flatMap((device) => device?.errors ?? []), [])
})

test('an uncertified gateway needs consent, and a failed call gives its reason', options, async () => {
  await alice.see('.dial-pad', /201.*\+12025550101.*Emergency numbers cannot be reached/)
  await dial(alice, '911')
  await agree(alice)
  await inPhase(alice, 'ended', 'Emergency services cannot be reached')
  await checkScreen(alice, 'dialpad-emergency')
  await certifyGateway()
  await dial(alice, '+44 20 7946 0000')
  await inPhase(alice, 'ended', 'not allowed')
  await dial(alice, '415-555-0107')
  await inPhase(alice, 'ended', 'could be a meeting code')
  await alice.click('dismiss-call')
})

test('a call leaves no room in the list of rooms', options, async () => {
  await dial(alice, '+44 20 7946 0000')
  await inPhase(alice, 'ended', 'not allowed')
  await alice.click('dismiss-call')
  const { rooms } = await callApi(alice.page, 'GET', '/api/v1/rooms')
  assert.deepEqual(rooms.map(({ personal }) => personal), [true])
})

test('the gateway stays until the browser has read why a call failed', options, async (t) => {
  const devtools = await alice.page.context().newCDPSession(alice.page)
  const frames = []
  for (const way of ['Sent', 'Received']) devtools.on(`Network.webSocketFrame${way}`, ({ response }) => response.payloadData.startsWith('{') && frames.push(JSON.parse(response.payloadData).type))
  await devtools.send('Network.enable')
  t.after(() => devtools.detach())
  await dial(alice, '911')
  await inPhase(alice, 'ended', 'Emergency services cannot be reached')
  await until('the browser leaves', () => frames.includes('leave'))
  assert.ok(!frames.slice(0, frames.indexOf('leave')).includes('left'))
  await alice.click('dismiss-call')
})

test('an emergency call that fails before the gateway says to use another phone', options, async (t) => {
  await alice.page.context().setOffline(true)
  t.after(() => alice.page.context().setOffline(false))
  await dial(alice, '9911')
  await inPhase(alice, 'ended', 'Use another phone now')
  await alice.click('dismiss-call')
})

test('a desk phone rings a browser, which answers, sends keys, mutes and holds (C13)', options, async () => {
  const ring = await listenForSounds(alice)
  desk.send('dial', '201')
  await alice.see(prompt, /Bob Ito.*202.*Verified caller/)
  await until('the browser rings', () => ring.notes > 0)
  await checkScreen(alice, 'dialpad-incoming')
  await alice.click('answer-call')
  await desk.awaitEvent('CALL_ESTABLISHED')
  await Promise.all([hears(alice, deskTone), desk.hearsBrowser()])

  await alice.click('call-keypad')
  await alice.page.click('.telephone-call [data-key="5"]')
  await alice.page.keyboard.type('5#')
  for (const key of '55#') assert.equal((await desk.awaitEvent('CALL_DTMF_START')).param, key)
  await checkScreen(alice, 'dialpad-connected')
  for (const control of ['call-mute', 'call-hold']) {
    await alice.click(control)
    await desk.hearsBrowser(false)
    await alice.click(control)
    await desk.hearsBrowser()
  }
  await alice.click('hang-up')
  await desk.awaitEvent('CALL_CLOSED')
  await alice.see('.calls [data-call=answered]', /Bob Ito.*Incoming · .*\d s/)
})

test('a missed call is called back, which rings the desk phone and the browser of its user (C13)', options, async () => {
  await alice.page.goto('about:blank')
  desk.send('dial', '201')
  await desk.awaitEvent('CALL_RINGING')
  desk.send('hangup')
  await alice.page.goto(server.url)
  await alice.see(badge, '1')
  await visit(alice, '/calls')
  await alice.page.locator(badge).waitFor({ state: 'detached' })
  await alice.click('call-back', await alice.see('.calls [data-call=missed]', 'Bob Ito'))
  assert.match((await desk.awaitEvent('CALL_INCOMING')).peeruri, /^sip:201@/)
  await Promise.all([bob.see(prompt, 'Alice Moreau'), inPhase(alice, 'ringing'), hears(alice, 460, 30)])
  desk.send('accept')
  await Promise.all([desk.awaitEvent('CALL_ESTABLISHED'), stopsRinging(bob), inPhase(alice, 'connected', 'Bob Ito')])
  await Promise.all([hears(alice, deskTone), desk.hearsBrowser()])
  await bob.see('.calls [data-call=answered]', 'Alice Moreau')
  await checkScreen(bob, 'dialpad-phone')
  desk.send('hangup')
  await isIdle(alice)
})

test('declining and abandoning stop all ringing', options, async () => {
  for (const [device, action, state] of [[bob, 'decline-call', 'declined'], [alice, 'hang-up', 'missed']]) {
    for (const key of '202') await alice.page.click(`.dial-pad [data-key="${key}"]`)
    await alice.click('dial')
    await Promise.all([desk.awaitEvent('CALL_INCOMING'), bob.see(prompt)])
    await device.click(action)
    await Promise.all([desk.awaitEvent('CALL_CLOSED'), stopsRinging(bob), isIdle(alice), bob.see(`.calls [data-call=${state}]`)])
    if (state === 'declined') await inPhase(alice, 'ended', 'Call declined')
  }
  await alice.see('.calls li:first-child', /Bob Ito.*Outgoing · 202/)
})

test('a call that the gateway ends before the answer is shown as failed', options, async () => {
  await dial(alice, '202')
  await Promise.all([desk.awaitEvent('CALL_INCOMING'), inPhase(alice, 'ringing')])
  const { calls } = JSON.parse(await ctl('calls', '--json'))
  await ctl('calls', 'end', calls.find(({ state }) => state === 'ringing').linkedId)
  await Promise.all([alice.see('.telephone-call[data-phase=ended] .warn'), desk.awaitEvent('CALL_CLOSED'), stopsRinging(bob)])
  await alice.click('dismiss-call')
})

test('on a narrow screen, the call panel does not cover the dial pad', options, async (t) => {
  await alice.page.setViewportSize(small)
  t.after(() => alice.page.setViewportSize(laptop))
  await answerDesk()
  await alice.page.locator('.dial-pad').waitFor({ state: 'hidden' })
  await alice.click('call-hold')
  await alice.click('call-transfer')
  await alice.see('.telephone-transfer')
  await until('the dial pad is below the panel', async () => {
    const [panel, pad] = await Promise.all(['.telephone-panel', '.dial-pad'].map((selector) => alice.page.locator(selector).boundingBox()))
    return pad.y >= panel.y + panel.height
  })
  await checkScreen(alice, 'dialpad-phone-held')
  await alice.click('hang-up')
  await desk.awaitEvent('CALL_CLOSED')
})

test('answering a call cancels an outgoing one that still rings', options, async () => {
  await dial(alice, '202')
  await Promise.all([desk.awaitEvent('CALL_INCOMING'), bob.see(prompt)])
  desk.send('hangup') // busy: the browser keeps ringing
  await desk.awaitEvent('CALL_CLOSED')
  await inPhase(alice, 'ringing')
  await answerDesk()
  await stopsRinging(bob)
  assert.equal(await alice.page.locator('.telephone-call').count(), 1)
  await alice.click('hang-up')
  await desk.awaitEvent('CALL_CLOSED')
})

test('in a meeting, the question before resuming a call closes when that call ends', options, async () => {
  await answerDesk()
  await alice.page.locator('.shell-nav a', { hasText: 'Meetings' }).click()
  await alice.click('new')
  await alice.click('collapse-call')
  await alice.click('join')
  await alice.click('collapse-call')
  await inPhase(alice, 'connected', 'On hold')
  await alice.click('call-hold')
  const question = await alice.see('dialog', 'Leave it to use the phone')
  desk.send('hangup')
  await question.waitFor({ state: 'detached' })
  await hangUp(alice)
  await alice.page.goto(`${server.url}/calls`)
})

test('digits after a comma reach a colleague, and denyPostDial refuses them for a public number (C13)', options, async () => {
  await ctl('policy', 'set', 'denyPostDial=true')
  await dial(alice, '+1 415 555 0188,,12')
  await inPhase(alice, 'ended', 'Digits after a comma are not allowed')
  await dial(alice, '202,48')
  await desk.awaitEvent('CALL_INCOMING')
  desk.send('accept')
  for (const key of '48') assert.equal((await desk.awaitEvent('CALL_DTMF_START')).param, key)
  await alice.click('hang-up')
  await desk.awaitEvent('CALL_CLOSED')
})

test('a third member ends the call before it gets the keys', options, async (t) => {
  const created = alice.page.waitForResponse('**/api/v1/meetings')
  await answerDesk()
  const { room, hostToken } = await (await created).json()
  const sent = []
  const devtools = await alice.page.context().newCDPSession(alice.page)
  devtools.on('Network.webSocketFrameSent', ({ response }) => response.payloadData.startsWith('{') && sent.push(JSON.parse(response.payloadData)))
  await devtools.send('Network.enable')
  const guest = await Device.open(browser, server, 'Eve', `/m/${room}?name=Eve&camera=off#host=${hostToken}`)
  t.after(() => guest.page.close())
  await guest.click('join')
  await Promise.all([inPhase(alice, 'ended', 'someone else tried to join'), desk.awaitEvent('CALL_CLOSED')])
  assert.ok(sent.some(({ type }) => type === 'leave'))
  assert.deepEqual(sent.filter(({ type }) => type === 'e2ee.commit'), [])
})

test('a call is transferred after a consultation, and survives a restart of the gateway (C13)', options, async () => {
  await answerDesk()
  for (const [target, reason] of [['299', 'Not transferred'], ['911', 'Put it on hold'], ['415-555-0107', 'meeting cannot be joined']]) {
    await alice.click('call-transfer')
    await alice.page.fill('.telephone-transfer input', target)
    await alice.click('transfer-now')
    await alice.see('.telephone-call [role=alert]', reason)
  }
  await alice.click('call-transfer')
  await alice.page.fill('.telephone-transfer input', '202')
  await alice.click('consult')
  await bob.click('answer-call')
  await inPhase(bob, 'connected', 'Alice Moreau')
  for (const listener of [alice, bob]) {
    const mute = listener.page.locator('[data-action=call-mute]').last()
    await mute.click() // both have the same tone, which the speaker's browser would cancel as an echo
    await hears(listener, microphoneTone)
    await mute.click()
  }
  await Promise.all([checkScreen(alice, 'dialpad-consultation'), checkScreen(bob, 'dialpad-phone-call')])
  await alice.click('complete-transfer')
  await Promise.all([isIdle(alice), inPhase(bob, 'connected', 'Bob Ito'), hears(bob, deskTone)])

  await restartGateway()
  await bob.click('call-keypad')
  await desk.hearsBrowser()
  await hears(bob, deskTone)
  await bob.page.keyboard.type('7')
  assert.equal((await desk.awaitEvent('CALL_DTMF_START')).param, '7')
  await bob.click('hang-up')
  await desk.awaitEvent('CALL_CLOSED')
})

test('a desk phone transfers a browser by REFER, and the call ends with an extension (C13)', options, async (t) => {
  await ctl('calling', 'set', 'callByName=true')
  await ctl('accounts', 'set', 'lobby', `passwordFile=${join(server.data, 'password')}`, 'allowMd5=true', 'requireTls=false', 'srtp=preferred', 'displayName=Front desk')
  startPhone(t, '<sip:lobby@198.18.0.1>;auth_pass=a-long-phone-password;answermode=auto')
  await until('the other phone is registered', async () => /^lobby /m.test(await ctl('registrations')))
  await answerDesk()
  desk.send('transfer', 'sip:lobby@198.18.0.1')
  await Promise.all([desk.awaitEvent('CALL_CLOSED'), inPhase(alice, 'connected', 'Front desk'), hears(alice, phoneTone)])
  t.after(addAlice)
  await ctl('extensions', 'delete', '201')
  await isIdle(alice)
  await alice.see('.calls [data-call=answered]', 'lobby')
})

async function startEmergencyTrunk(t) {
  // The mock trunk registers only to reveal its port.
  await ctl('accounts', 'set', '911', `passwordFile=${join(server.data, 'password')}`, 'allowMd5=true', 'requireTls=false', 'srtp=preferred')
  startPhone(t, '<sip:911@198.18.0.1>;auth_pass=a-long-phone-password;answermode=auto')
  const [, address] = await until('the mock trunk listens', async () => /^911 +\S+ +(\S+)/m.exec(await ctl('registrations')))
  await ctl('accounts', 'delete', '911')
  await ctl('trunks', 'set', 'mock', `address=${address}`, 'keepaliveSeconds=-1')
  await ctl('calling', 'set', 'emergencyTrunks=mock', 'emergencyCallback=+12025550100')
}

test('the dial pad reaches the emergency trunk although the policy allows no country (C13)', options, async (t) => {
  await startEmergencyTrunk(t)
  await alice.page.reload()
  await dial(alice, '911,1')
  await inPhase(alice, 'connected')
  await hears(alice, phoneTone)
  assert.match(await ctl('calls'), /\+12025550101 +911 +mock/)
  await alice.click('hang-up')

  await alice.page.check('.dial-pad [name=withhold]')
  await checkScreen(alice, 'dialpad-withheld')
  await dial(alice, '988')
  const { id } = await until('the trunk has refused the call', async () => JSON.parse(await ctl('cdrs', '--json')).cdrs.find(({ to, trunk }) => to === '988' && trunk))
  assert.match(await ctl('trace', id), /From: "Anonymous".*Privacy: id/s)
})

test('an emergency call does not depend on the identity provider, also without an offline copy', { ...options, skip: options.skip || needsTool('sqlite3') }, async (t) => {
  const { page } = alice
  const device = await page.evaluate(() => window.sotto.account.state.device)
  const setProviderSeen = (micros) => execFileSync('sqlite3', ['-cmd', '.timeout 60000', join(server.data, 'identity/identity.db'), `UPDATE id_device SET provider_seen = ${micros} WHERE id = '${device}'`])
  const setUnmanaged = (rule) => promisify(execFile)(server.binary, ['ctl', 'devices', 'policy', '--unmanaged', rule, '-config', server.config, '-data', server.data])
  const refreshTokens = () => page.evaluate(() => window.sotto.account.do.finishRenewal().catch(() => undefined))
  t.after(async () => {
    setProviderSeen(-1)
    await Promise.all([setUnmanaged('allow'), page.unrouteAll()])
    await refreshTokens()
    await page.reload()
  })
  await startEmergencyTrunk(t)
  await setUnmanaged('restrict') // which keeps no offline copy
  await refreshTokens()
  await page.reload()
  await alice.see('.dial-pad')
  setProviderSeen(1)
  await refreshTokens()
  await page.route('**/api/v1/**', (route) => (route.request().headers().authorization ? route.fulfill({ status: 401 }) : route.continue())) // as five minutes later
  await page.reload()
  await alice.see('.renewal')
  await dial(alice, '911')
  await inPhase(alice, 'connected', 'the server could listen')
  await hears(alice, phoneTone)
  await alice.click('hang-up')
})

/** Interrupts the capture and the playback of Alice's call with the desk phone, once for each way to recover. */
async function interruptCall() {
  const { page } = alice
  const resume = page.locator('.telephone-call [data-action=resume-capture]')
  await desk.hearsBrowser()
  for (const recover of [() => actAsSystem(page, 'unmute', 'show'), () => resume.click(), () => actAsSystem(page, 'show')]) {
    await actAsSystem(page, 'hide', 'mute')
    await page.$$eval('audio', (sinks) => sinks.forEach((sink) => sink.pause()))
    await alice.see('.telephone-call', 'Your device has paused the microphone')
    await desk.hearsBrowser(false)
    await checkScreen(alice, 'dialpad-interrupted')
    await recover()
    await resume.waitFor({ state: 'detached' })
    await Promise.all([hears(alice, deskTone), desk.hearsBrowser()])
  }
  await alice.click('hang-up')
  await desk.awaitEvent('CALL_CLOSED')
}

test('a call recovers from interruptions, also an emergency call without a room', options, async () => {
  await alice.page.addInitScript(interceptCapture)
  await alice.page.reload()
  await answerDesk()
  await interruptCall()

  // The desk phone becomes the emergency trunk.
  const [, address] = /^bob +\S+ +(\S+)/m.exec(await ctl('registrations'))
  desk.send('uanew', '<sip:911@198.18.0.1>;regint=0;answermode=auto')
  await ctl('trunks', 'set', 'mock', `address=${address}`, 'keepaliveSeconds=-1')
  await ctl('calling', 'set', 'emergencyTrunks=mock', 'emergencyCallback=+12025550100')
  await alice.page.reload()
  await alice.see('.dial-pad', '201')
  await alice.page.evaluate(() => { // no room can be created
    const request = fetch
    window.fetch = (url, init) => (init?.method === 'POST' ? Promise.reject(new TypeError('unreachable')) : request(url, init))
  })
  await dial(alice, '911')
  await inPhase(alice, 'connected', 'the server could listen')
  await interruptCall()
})
