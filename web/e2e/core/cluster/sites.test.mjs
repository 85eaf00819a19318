// Two sites: n1, n2 and the database at the center, and n3 with a SIP gateway at a branch that loses its link.
// The tests are the stages of one story.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveKeyFile } from '../e2ee/approval.mjs'
import { agree } from '../e2ee/consent.mjs'
import { DeskPhone, deskTone, hears } from '../../sip/deskphone.mjs'
import { binary, chromium, pictures, sameSecurityCode, until } from '../../lab/index.ts'
import { Device, emailOf } from '../../messaging/messaging.mjs'
import { awaitCached } from '../../messaging/offline.mjs'
import { needsTool } from '../../lab/require.mjs'
import { buildRig, forwardPort, startRig } from './rig.mjs'
import { selected } from '../../suites.mjs'

const options = { timeout: 300_000, skip: needsTool('baresip') }
const scratch = mkdtempSync(join(tmpdir(), 'sotto-sites-'))
const branch = { node: 'n3' }
const [desk, carrier] = [new DeskPhone(), new DeskPhone(4446)]
const browsers = []
let cluster, room, activity, hasFailed
let ann, ben, cy // Ann is at the center

const ctl = (node, ...args) => cluster.call('ctl', { node, args })
const configureSip = (...args) => ctl(branch.node, 'sip', ...args)
const readRoom = ({ page }) => new URL(page.url()).pathname.split('/').pop()

function stage(name, run) {
  test(name, options, async (t) => {
    assert.ok(!hasFailed, 'an earlier stage has failed')
    hasFailed = true
    await run(t)
    hasFailed = false
  })
}

async function openPage(browser, name, tone) {
  const person = await browser.person(name, `${cluster.url}/?lang=en&camera=off`, { tone, viewport: { width: 900, height: 600 }, kiosk: false, scheme: 'light' })
  await person.page.emulateMedia({ reducedMotion: 'reduce' })
  person.page.setDefaultTimeout(60_000)
  return Object.assign(person, { ui: Object.assign(new Device(), { name, page: person.page, email: emailOf(name) }) })
}

async function joinRoom({ page, ui }) {
  await page.goto(`${cluster.url}/m/${room}?lang=en&camera=off`)
  await ui.click('join')
}

async function startMeeting(host) {
  await host.ui.click('new')
  await host.ui.click('join')
  await sameSecurityCode([host])
  return readRoom(host)
}

/** Waits until exactly these people share an encrypted meeting, under their accounts. */
async function expectMeeting(...people) {
  await sameSecurityCode(people)
  await Promise.all(people.map((p) => until(`${p.name} hears the others`, async () => {
    const tones = await p.tones()
    return people.every((other) => other === p || Math.abs(tones[other.name] - other.tone) <= 12)
  })))
  assert.deepEqual(await people[0].do(() => window.sotto.state.people.filter((p) => !p.domain).map((p) => p.name)), [], 'nobody has become a guest')
}

/** Returns the status of a request with the token that the browser has, however old that is. */
const requestStatus = (person, path) => person.do(async (url) => {
  const send = async (refused) => fetch(url, { headers: await window.sotto.account.do.authorization('GET', url, refused) })
  const first = await send(null)
  const nonce = first.headers.get('dpop-nonce')
  return (nonce ? await send({ authorization: '', nonce }) : first).status
}, path)

async function hasExpiredToken({ ui }) {
  const { authorization } = await ui.account('authorization', 'GET', '/api/v1/access')
  return 1000 * JSON.parse(Buffer.from(authorization.split('.')[1], 'base64url').toString()).exp < Date.now()
}

async function setUpPhones(center) {
  const { address, data } = cluster.nodes[branch.node]
  await until('the gateway is connected', () => configureSip('policy', 'set', 'region=US', 'countries=US'))
  approveKeyFile(center, 'telephone', join(data, 'sip/service.key'))
  writeFileSync(join(scratch, 'password'), 'a-long-phone-password')
  await configureSip('trunks', 'set', 'carrier', 'address=198.18.0.1:5070', 'transport=udp', 'srtp=none')
  await configureSip('calling', 'set', 'emergencyTrunks=carrier', 'emergencyCallback=+12025550100')
  await configureSip('accounts', 'set', 'desk', `passwordFile=${join(scratch, 'password')}`, 'allowMd5=true', 'requireTls=false', 'srtp=preferred')
  await carrier.start('<sip:911@198.18.0.1>;regint=0', 5070)
  await desk.start(`<sip:desk@${address}>;auth_pass=a-long-phone-password`)
  await until('the desk phone is registered', async () => /baresip/.test(await configureSip('registrations')))
}

before(async () => {
  if (options.skip) return
  buildRig(join(scratch, 'rig'))
  cluster = await startRig(join(scratch, 'rig'), 'cluster.region = "center"', {
    services: true, env: { RIG_BRANCH: 'cluster = {region = "branch", autonomy_hours = 72}' },
  })
  for (const step of ['add-gateway', 'kill', 'start']) await cluster.call(step, branch)
  const { host, port } = new URL(cluster.url)
  await forwardPort(cluster, Number(port), () => 'n1')
  browsers.push(await chromium(), await chromium({ more: [`--host-resolver-rules=MAP ${host} ${cluster.nodes[branch.node].https}`] }))
  ;[ann, ben, cy] = await Promise.all([openPage(browsers[0], 'Ann', 523), openPage(browsers[1], 'Ben', 784), openPage(browsers[1], 'Cy', 1175)])
}, options)

after(async () => {
  clearInterval(activity)
  if (hasFailed) {
    for (const [name, { log }] of Object.entries(cluster.nodes)) console.log(`log of ${name}:\n${readFileSync(log, 'utf8').slice(-12_000)}`)
    for (const { name, page } of [ann, ben, cy]) console.log(`page of ${name}: ${JSON.stringify(await page.innerText('body'))}`)
  }
  for (const phone of [desk, carrier]) phone.stop()
  await Promise.all(browsers.map((browser) => browser.close()))
  await cluster?.stop()
  rmSync(scratch, { recursive: true })
})

stage('both sites share a space and an encrypted meeting', async () => {
  const center = { binary, data: cluster.nodes.n1.data }
  await ann.ui.claim(center)
  for (const { ui } of [ben, cy]) await ui.signUp(await ann.ui.invite(ui.email))
  const signedInAt = Date.now()
  await setUpPhones(center)
  await ben.page.click('.shell-nav a[href="/messages"]')
  await ben.ui.createGroup('Plans', ['Ann'])
  await ben.ui.send('Before the cut')
  await awaitCached(ben.ui, ['Before the cut'])
  room = await startMeeting(ann)
  await Promise.all([ben, cy].map(joinRoom))
  await expectMeeting(ann, ben, cy)
  await until('the branch has stored the devices', () => statSync(join(cluster.nodes[branch.node].data, 'local-copy/devices')).mtimeMs > signedInAt)
})

stage('each side goes on when the link is cut', async (t) => {
  // An idle timeout makes the branch's tokens expire after one minute instead of five.
  activity = setInterval(() => [ann, ben, cy].forEach(({ ui }) => ui.account('active').catch(() => undefined)), 3000)
  const policy = await ann.ui.account('callIdentity', 'GET', '/v1/policies/localhost')
  await ann.ui.account('callIdentity', 'PUT', '/v1/policies/localhost', { ...policy, idleSeconds: 60 })
  for (const { ui, name } of [ben, cy]) await ui.account('rename', name)
  await ann.ui.account('callIdentity', 'PUT', '/v1/policies/localhost', policy)

  const { me } = await ann.state()
  await cluster.call('cut-site', branch)
  const cutAt = Date.now()
  await sameSecurityCode([ben, cy])
  t.diagnostic(`the branch has a meeting of its own after ${Date.now() - cutAt} ms`)
  await expectMeeting(ben, cy)
  await expectMeeting(ann)
  assert.equal((await ann.state()).me, me)
})

stage('after a restart of the node, a page with expired tokens stays signed in and queues a message', async () => {
  await cluster.call('kill', branch)
  await cluster.call('start-alone', branch)
  await expectMeeting(ben, cy)
  for (const person of [ben, cy]) await until(`the token of ${person.name} has expired`, () => hasExpiredToken(person))
  await ben.page.goto(`${cluster.url}/messages?lang=en&camera=off`)
  await ben.ui.see('.shell-banner', 'Your site is cut off')
  await ben.ui.openSpace('Plans')
  await ben.ui.send('During the cut')
  await ben.ui.see('.msg-row.pending', 'During the cut')
  await ben.ui.click('site-details')
  await ben.ui.see('dialog', 'You can start and join meetings')
  await ben.ui.audit()
  await ben.page.screenshot({ path: join(pictures, 'site-cut-off.png') })
  assert.equal(await requestStatus(ben, '/api/v1/access'), 200)
  assert.equal(await requestStatus(ben, '/api/v1/rooms'), 503)

  await cy.page.setViewportSize({ width: 390, height: 760 })
  await cy.page.goto(`${cluster.url}/?lang=ja`)
  await cy.ui.click('site-details')
  await cy.ui.see('dialog', '会議の開始と参加')
  await cy.page.screenshot({ path: join(pictures, 'site-cut-off-phone.png') })
})

stage('a signed-in user starts a meeting, and a desk phone joins it and calls the emergency number', async () => {
  await ben.page.goto(`${cluster.url}/?lang=en&camera=off`)
  assert.notEqual(await startMeeting(ben), room)
  const code = await until('the meeting has a code', () => ben.do(() => window.sotto.state.code))
  desk.send('dial', code.replaceAll(/\D/g, ''))
  await desk.awaitEvent('CALL_ESTABLISHED')
  await ben.ui.click('admit')
  await agree(ben) // the gateway cannot get its certificate
  await hears(ben, deskTone)
  desk.send('hangup')
  await desk.awaitEvent('CALL_CLOSED')

  desk.send('dial', '911')
  assert.match((await carrier.awaitEvent('CALL_INCOMING')).peeruri, /^sip:\+12025550100@/)
  carrier.send('accept')
  await desk.awaitEvent('CALL_ESTABLISHED')
  desk.send('hangup')
})

stage('when the link returns, a disabled user is out, the halves merge and the message arrives', async (t) => {
  await ctl('n1', 'users', 'disable', cy.ui.email)
  await Promise.all([ben, cy].map(joinRoom))
  await expectMeeting(ben, cy)
  const { me } = await ann.state()
  await cluster.call('heal-all')
  const healedAt = Date.now()
  await until('Cy is out', () => cy.do(() => window.sotto.state.screen !== 'meeting'))
  const delay = Date.now() - healedAt
  t.diagnostic(`the disabled user is out after ${delay} ms`)
  if (selected('timing')) assert.ok(delay < 2000, `${delay} ms`)

  await expectMeeting(ann, ben)
  t.diagnostic(`one meeting after ${Date.now() - healedAt} ms`)
  assert.equal((await ann.state()).me, me, 'the meeting of the center has survived')
  await cy.ui.see('body', 'Your access to this meeting has ended')
  await until('Cy is signed out', () => cy.do(() => window.sotto.account.state.user === null))
  await ann.page.goto(`${cluster.url}/messages?lang=en&camera=off`)
  await ann.ui.openSpace('Plans')
  await ann.ui.shows(['Before the cut', 'During the cut'])
})
