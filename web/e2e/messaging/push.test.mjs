// Web Push from a message to the notification. The DevTools protocol hands the plaintext to Chromium's service worker.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { keys, pushSettings, receive, replacePushService, requests, serviceOrigin, subscribe, throttled } from './pushservice.mjs'

const server = new Server(`[messaging]\n${pushSettings}`)
let browser

const leaveApplication = ({ page }) => page.goto(`${server.url}/icons/icon-192.png`)

before(async () => {
  // The headless shell has no notifications, and a service worker needs a certificate without errors.
  [browser] = await Promise.all([chromium({ executable: '/usr/bin/chromium', more: ['--ignore-certificate-errors'] }), server.start()])
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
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

  // Further messages use up the push service's allowance.
  let last = sequence
  for (; throttled.length === 0; requests.length = 0) {
    await alice.send(`Message ${++last}`)
    await until('a push message', () => requests.length + throttled.length > 0)
  }

  // A call is still pushed, in place of its card, and its outcome replaces the notification.
  for (const [action, ttl, call, title] of [['start-meeting', '45', 'ringing', '着信があります'], ['leave', '86400', 'missed', '不在着信']]) {
    await alice.click(action)
    const { plaintext: data } = await receive(serverKey, ttl)
    assert.deepEqual(JSON.parse(data), { space, sequence: last + 1, call })
    await deliver(data)
    const listTitles = async () => (await listNotifications()).filter((shown) => shown.path.endsWith(`=${last + 1}`)).map((shown) => shown.title)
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
  await phone.click('sign-out-device-confirm')
  await until('the device is signed out', async () => await phone.page.locator('.devices li').count() === 1)
  await leaveApplication(phone)
  await alice.send('After the sign-out')
  assert.equal((await receive(serverKey)).path, '/second')
  await until('the queue is empty', async () => await server.metric('sotto_messaging_push_queued') === 0 && await server.metric('sotto_messaging_push_sent_total') >= 3)
  assert.deepEqual([requests, [alice, bob, phone].flatMap((device) => device.errors)], [[], []])
})
