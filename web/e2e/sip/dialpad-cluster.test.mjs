// Calls between a browser and a carrier (baresip). The browser and a separate gateway use different nodes of a cluster.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { officerFlags, runKms } from '../core/e2ee/approval.mjs'
import { prompt } from '../messaging/calls.mjs'
import { DeskPhone, deskTone, hears, makeMicrophoneFile } from './deskphone.mjs'
import { chromium, pictures, root, spawnWatched, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { needsTool } from '../lab/require.mjs'
import { buildRig, forwardPort, startRig } from '../core/cluster/rig.mjs'

const options = { timeout: 300_000, skip: needsTool('baresip') }
const scratch = mkdtempSync(join(tmpdir(), 'sotto-dialpad-'))
const carrier = new DeskPhone()
let cluster, nodes, gateway, browser, alice // nodes: the names of those that run

const ctl = (...args) => cluster.call('ctl', { node: nodes[0], args: ['sip', ...args] })

async function startGateway(kms) {
  writeFileSync(join(scratch, 'token'), await ctl('token'))
  writeFileSync(join(scratch, 'sip.toml'), `[sip]
server_url = "${await forwardPort(cluster, 0, () => nodes.at(-1))}"
server_token_file = "${join(scratch, 'token')}"
server_ca_file = "${cluster.cert}"
`)
  gateway = spawnWatched(kms.binary, ['sip', '--config', join(scratch, 'sip.toml'), '--data', join(scratch, 'gateway')], { stdio: ['ignore', 'ignore', 'pipe'] })
  let log = ''
  gateway.stderr.on('data', (text) => { log += text })
  const [, key] = await until('the gateway asks for approval', () => /kms approve telephone ([\w+/=]+)/.exec(log) ?? assert.fail(log))
  for (const officer of officerFlags(kms)) runKms(kms, 'approve', 'telephone', key, officer)
  await until('the gateway is connected', () => ctl('policy'))
}

before(async () => {
  if (options.skip) return
  buildRig(join(scratch, 'rig'))
  cluster = await startRig(join(scratch, 'rig'), '', { services: true })
  nodes = Object.keys(cluster.nodes)
  const first = { binary: process.env.SOTTO_BIN ?? join(root, 'bin/sotto'), data: cluster.nodes[nodes[0]].data, url: cluster.url }
  await forwardPort(cluster, Number(new URL(cluster.url).port), () => nodes[0])
  writeFileSync(join(scratch, 'microphone.wav'), makeMicrophoneFile())
  browser = await chromium({ devices: 1, more: [`--use-file-for-fake-audio-capture=${join(scratch, 'microphone.wav')}`] })
  alice = await Device.open(browser, first, 'Alice Moreau', '/?camera=off')
  await alice.claim(first)
  await startGateway(first)
  await ctl('policy', 'set', 'region=US', 'countries=US')
  await ctl('trunks', 'set', 'carrier', 'address=198.18.0.1:5070', 'networks=198.18.0.1/32', 'transport=udp', 'srtp=none')
  await ctl('routes', 'set', 'out', 'direction=outbound', 'number=+', 'trunks=carrier')
  await ctl('calling', 'set', 'ringSeconds=120', 'emergencyTrunks=carrier', 'emergencyNumbers=933', 'emergencyCallback=+12025550100')
  await ctl('extensions', 'set', '201', `user=${alice.email}`, 'number=+12025550101')
  await carrier.start(['+12025550199', '911', '933'].map((user) => `<sip:${user}@198.18.0.1>;regint=0`).join('\n'), 5070)
  await alice.page.click('.shell-nav a[href="/calls"]')
}, options)

after(async () => {
  carrier.stop()
  if (gateway?.kill('SIGKILL')) await once(gateway, 'exit')
  await browser?.close()
  await cluster?.stop()
  rmSync(scratch, { recursive: true })
})

async function callCarrier(number) {
  await alice.page.fill('.dial-pad input', number)
  await alice.click('dial')
  assert.match((await carrier.awaitEvent('CALL_INCOMING')).peeruri, /^sip:\+12025550101@/)
  carrier.send('accept')
  await alice.see('.telephone-call[data-phase=connected]')
}

async function talkAndHangUp() {
  await Promise.all([hears(alice, deskTone), carrier.hearsBrowser()])
  await alice.click('hang-up')
  await carrier.awaitEvent('CALL_CLOSED')
}

test('a call to the public number rings the browser as unverified', options, async () => {
  carrier.send('dial', 'sip:+12025550101@198.18.0.1:5060')
  await alice.see(prompt, /\+12025550199.*Unverified caller/)
  await alice.click('answer-call')
  await carrier.awaitEvent('CALL_ESTABLISHED')
  await talkAndHangUp()
})

test('an emergency call reaches its trunk', options, async () => {
  await alice.see('.dial-pad', 'does not send your location')
  await callCarrier('911')
  await talkAndHangUp()
})

test('a public call has the caller ID and the digits after a comma, and survives the loss of its node', options, async () => {
  const created = alice.page.waitForResponse('**/api/v1/meetings')
  await callCarrier('(202) 555-0199,4')
  assert.equal((await carrier.awaitEvent('CALL_DTMF_START')).param, '4')
  const node = await cluster.call('owner', { room: (await (await created).json()).room })
  await cluster.call('protected', { node })
  nodes = nodes.filter((name) => name !== node)
  await cluster.call('kill', { node })
  await alice.click('call-keypad')
  await alice.page.click('.telephone-call [data-key="8"]')
  assert.equal((await carrier.awaitEvent('CALL_DTMF_START')).param, '8')
  await talkAndHangUp()
})

test('an emergency call needs no database, also from a page that is loaded without it', options, async () => {
  await cluster.call('stop-database')
  await callCarrier('911')
  await alice.see('.telephone-call', 'the server could listen')
  await alice.click('call-keypad')
  await alice.page.click('.telephone-call [data-key="5"]')
  assert.equal((await carrier.awaitEvent('CALL_DTMF_START')).param, '5')
  await talkAndHangUp()
  await alice.page.reload()
  await callCarrier('911')
  await Promise.all([hears(alice, deskTone), carrier.hearsBrowser()])
  await alice.click('call-mute')
  await carrier.hearsBrowser(false)
  carrier.send('hangup')
  await alice.page.waitForSelector('.telephone-call', { state: 'detached' })
})

test('a number that only the appliance calls an emergency number needs a confirmation for the fallback', options, async () => {
  let streams = 0
  alice.page.on('websocket', (socket) => { streams += Number(socket.url().endsWith('/emergency-call')) })
  await alice.page.fill('.dial-pad input', '933')
  await alice.click('dial')
  await alice.see('.telephone-call', 'The usual connection is unavailable')
  await alice.page.screenshot({ path: join(pictures, 'dialpad-fallback.png') })
  assert.equal(streams, 0)
  await alice.click('confirm-emergency')
  await carrier.awaitEvent('CALL_INCOMING')
  carrier.send('accept')
  await talkAndHangUp()
  assert.equal(streams, 1)
})
