// Web Push from a message to the notification. A mock on loopback is the push service. It verifies the VAPID token with
// Node's crypto and decrypts with http_ece, and the DevTools protocol hands the plaintext to Chromium's service worker.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createECDH, randomBytes, verify } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import ece from 'http_ece'
import { chromium, Server, until } from './lab.mjs'
import { Device } from './messaging.mjs'

const directory = mkdtempSync(join(tmpdir(), 'sotto-push-'))
const [keyFile, certificateFile] = ['key.pem', 'certificate.pem'].map((name) => join(directory, name))
execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=push', '-addext', 'subjectAltName=IP:127.0.0.1',
  '-keyout', keyFile, '-out', certificateFile], { stdio: 'ignore' })

const requests = []
const service = createServer({ key: readFileSync(keyFile), cert: readFileSync(certificateFile) }, async (request, response) => {
  requests.push({ path: request.url, headers: request.headers, body: Buffer.concat(await request.toArray()) })
  response.writeHead(201).end()
}).listen(0, '127.0.0.1').unref()
await once(service, 'listening')
const serviceOrigin = `https://127.0.0.1:${service.address().port}`
const server = new Server(`[messaging]\negress_networks = ["127.0.0.1"]\negress_roots_file = "${certificateFile}"\npush_contact = "mailto:ops@example.org"\n`)
const userAgentKey = createECDH('prime256v1')
const keys = { p256dh: userAgentKey.generateKeys('base64url'), auth: randomBytes(16).toString('base64url') }
let browser

/** Chromium subscribes only with its vendor's service, so this returns a subscription of the mock. */
function replacePushService(subscription) {
  PushManager.prototype.subscribe = async function ({ applicationServerKey }) {
    window.subscribedScope = (await navigator.serviceWorker.getRegistrations()).find(({ pushManager }) => pushManager === this).scope
    window.applicationServerKey = [...applicationServerKey]
    return { toJSON: () => subscription }
  }
}

async function subscribe(device, path) {
  await device.page.evaluate(replacePushService, { endpoint: serviceOrigin + path, keys })
  await device.page.context().grantPermissions(['notifications'])
  await device.click('options')
  await Promise.all([device.page.waitForResponse((r) => r.url().endsWith('/push/subscription') && r.ok()), device.click('push-on')])
  return Buffer.from(await device.page.evaluate(() => window.applicationServerKey))
}

const leaveApplication = ({ page }) => page.goto(`${server.url}/icons/icon-192.png`)

/** Waits for the next request, verifies it, and returns its path and plaintext. */
async function receive(serverKey, ttl = '86400') {
  const { path, headers, body } = await until('a push message', () => requests.shift())
  const [, signed, claims, signature, key] = /^vapid t=([\w-]+\.([\w-]+))\.([\w-]+), k=([\w-]+)$/.exec(headers.authorization)
  assert.equal(key, serverKey.toString('base64url'))
  const jwk = { kty: 'EC', crv: 'P-256', x: serverKey.subarray(1, 33).toString('base64url'), y: serverKey.subarray(33).toString('base64url') }
  assert.ok(verify('sha256', Buffer.from(signed), { key: jwk, format: 'jwk', dsaEncoding: 'ieee-p1363' }, Buffer.from(signature, 'base64url')))
  const { aud, sub, exp } = JSON.parse(Buffer.from(claims, 'base64url'))
  assert.deepEqual([aud, sub, headers['content-encoding'], headers.ttl], [serviceOrigin, 'mailto:ops@example.org', 'aes128gcm', ttl])
  assert.ok(exp > Date.now() / 1000 && exp < Date.now() / 1000 + 86400)
  assert.equal(headers.urgency, 'high')
  assert.match(headers.topic, /^[\w-]{32}$/)
  return { path, plaintext: String(ece.decrypt(body, { version: 'aes128gcm', privateKey: userAgentKey, authSecret: keys.auth })) }
}

before(async () => {
  // The headless shell has no notifications, and a service worker needs a certificate without errors.
  [browser] = await Promise.all([chromium({ executable: '/usr/bin/chromium', more: ['--ignore-certificate-errors'] }), server.start()])
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
  rmSync(directory, { recursive: true })
})

// Rows C17 and DV6.
test('a message reaches the service worker of a user who is away, until the device signs out', { timeout: 240_000 }, async () => {
  const [alice, bob] = await Promise.all([['Alice Moreau', 'en-US'], ['Bob Ito', 'ja-JP']].map(([name, locale]) => Device.open(browser, server, name, '/', { locale })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('a[href="/messages"]')))
  await alice.createGroup('Quiet', ['Bob'])
  await alice.createGroup('Plans', ['Bob'])
  const space = new URL(alice.page.url()).pathname.split('/')[2]
  const serverKey = await subscribe(bob, '/first')
  assert.equal(await bob.page.evaluate(() => window.subscribedScope), `${server.url}/`)

  // Bob gets no push while he is active: the next one is for Alice, of a later message.
  await subscribe(alice, '/alice')
  await alice.openSpace('Quiet')
  await alice.send('Bob is active')
  await bob.see('.msg-badge', '1')
  await leaveApplication(alice)
  await bob.openSpace('Plans')
  await bob.send('Alice is away')
  assert.equal((await receive(serverKey)).path, '/alice')

  await leaveApplication(bob)
  await alice.page.addInitScript(replacePushService, { endpoint: `${serviceOrigin}/alice`, keys })
  await alice.page.goto(`${server.url}/messages/${space}`)
  await alice.send('The secret plan')
  const sequence = Number(await (await alice.row('secret plan')).getAttribute('data-sequence'))
  const { path, plaintext } = await receive(serverKey)
  assert.deepEqual([path, JSON.parse(plaintext)], ['/first', { space, sequence }])

  const devtools = await bob.page.context().newCDPSession(bob.page)
  const [{ registrationId }] = await Promise.all([
    new Promise((resolve) => devtools.on('ServiceWorker.workerRegistrationUpdated', (event) => event.registrations.length > 0 && resolve(event.registrations[0]))), devtools.send('ServiceWorker.enable')])
  // Chromium can drop a notification from its list if the list is read while it is being shown.
  let displayed = 0
  devtools.on('BackgroundService.backgroundServiceEventReceived', ({ backgroundServiceEvent }) => /displayed/i.test(backgroundServiceEvent.eventName) && displayed++)
  await devtools.send('BackgroundService.setRecording', { service: 'notifications', shouldRecord: true })
  await devtools.send('BackgroundService.startObserving', { service: 'notifications' })
  const deliver = async (data) => {
    const earlier = displayed
    await devtools.send('ServiceWorker.deliverPushMessage', { origin: server.url, registrationId, data })
    await until('a notification is displayed', () => displayed > earlier)
  }
  const listNotifications = () => bob.page.evaluate(async () =>
    (await (await navigator.serviceWorker.getRegistration('/assets/push/')).getNotifications()).map(({ title, body, data }) => ({ title, body, path: data.path })))
  for (const [data, title, target] of [[plaintext, '新しいメッセージがあります', `/messages/${space}?message=${sequence}`], ['not JSON', '新しいメッセージがあります', '/messages']]) {
    await deliver(data)
    assert.deepEqual(await until('the notification', async () => (await listNotifications()).find((shown) => shown.path === target)), { title, body: '', path: target })
  }

  // A call is pushed in place of its card, and its outcome replaces the notification.
  for (const [action, ttl, call, title] of [['start-meeting', '45', 'ringing', '着信があります'], ['leave', '86400', 'missed', '不在着信']]) {
    await alice.click(action)
    const { plaintext: data } = await receive(serverKey, ttl)
    assert.deepEqual(JSON.parse(data), { space, sequence: sequence + 1, call })
    await deliver(data)
    const listTitles = async () => (await listNotifications()).filter((shown) => shown.path.endsWith(`=${sequence + 1}`)).map((shown) => shown.title)
    await until(`the call is shown as ${call}`, async () => String(await listTitles()) === title)
  }

  // A second device signs the first one out, which cannot unsubscribe by itself.
  const phone = await Device.open(browser, server, 'Bob Ito', '/messages')
  await phone.signIn()
  await phone.see('.msg-space', 'Plans')
  // A subscription belongs to its registration, so a browser keeps the scope of an earlier release.
  await phone.page.evaluate(() => navigator.serviceWorker.register('/service-worker.js?earlier', { scope: '/assets/push/' }))
  await subscribe(phone, '/second')
  assert.equal(await phone.page.evaluate(() => window.subscribedScope), `${server.url}/assets/push/`)
  await phone.page.goto(`${server.url}/account`)
  await phone.click('sign-out-device')
  await until('the device is signed out', async () => await phone.page.locator('.devices li').count() === 1)
  await leaveApplication(phone)
  await alice.send('After the sign-out')
  assert.equal((await receive(serverKey)).path, '/second')
  await until('the queue is empty', async () => await server.metric('sotto_messaging_push_queued') === 0 && await server.metric('sotto_messaging_push_sent_total') >= 3)
  assert.deepEqual([requests, [alice, bob, phone].flatMap((device) => device.errors)], [[], []])
})
