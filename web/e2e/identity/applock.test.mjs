// The application lock, with a PIN and with a passkey.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { answerCall, inCall, openCallChat, writeInCall } from '../messaging/calls.mjs'
import { Server, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { launchBrowser, phone, refreshTokens, review, runCtl } from './policylab.mjs'

const server = new Server()
const timeout = 240_000
const pin = '493817'
let browser, alice, bob

const awaitLock = ({ page }) => page.locator('main[aria-busy=false] [data-lock=locked] form').waitFor()

async function submitPin({ page }, value, ...fields) {
  for (const field of ['#pin', ...fields]) await page.fill(field, value)
  await page.keyboard.press('Enter')
}

async function lockNow(device) {
  await device.click('account-menu')
  await device.page.click('.menu [data-action=lock]')
}

/** Returns the names of the vault's records that a key in the profile decrypts. */
const listReadableRecords = ({ page }) => page.evaluate(async () => {
  const settle = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
  const store = (await settle(indexedDB.open('sotto'))).transaction('account').objectStore('account')
  const [names, records] = await Promise.all([settle(store.getAllKeys()), settle(store.getAll())])
  const keys = records.flatMap((record) => [record.key, ...record.keys ?? []])
  const results = await Promise.allSettled(records.map(async ({ iv, data }, i) => {
    const name = names[i].replace('encrypted ', '')
    const additionalData = new TextEncoder().encode(name === names[i] ? '' : name)
    await Promise.any(keys.map((key) => crypto.subtle.decrypt({ name: 'AES-GCM', iv, additionalData }, key, data)))
    return name
  }))
  return results.flatMap(({ value }) => value ?? []).sort()
})

before(async () => {
  ;[browser] = await Promise.all([launchBrowser(), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau', '/messages')
  await alice.claim(server)
  bob = await Device.open(browser, server, 'Bob Ito', '/messages', phone)
  await bob.signUp(await alice.invite(bob.email))
  await alice.createGroup('Finance', [bob.name])
  await alice.send('Confidential')
  await bob.openSpace('Finance')
  await bob.row('Confidential')
}, { timeout })

after(() => Promise.all([browser?.close(), server.stop()]))

// Row DV1.
test('a PIN protects the session and the local data in every tab', { timeout }, async () => {
  const unsent = { id: 'm1', space: 's1', thread: 0, content: { text: 'unsent' }, error: 'forbidden' }
  await alice.page.evaluate((entry) => window.sotto.account.remote('outbox').add(entry), unsent)
  await alice.composer().fill('A draft')
  assert.deepEqual(await listReadableRecords(alice), ['cache', 'outbox', 'session'])
  await runCtl(server, 'devices', 'policy', '--lock', '1h')
  await refreshTokens(alice)
  await submitPin(alice, '123456', '#repeated')
  await alice.see('[role=alert]', 'not a sequence')
  await review(alice, 'lock-setup')
  await submitPin(alice, pin, '#repeated')
  await alice.row('Confidential')
  const tab = Object.assign(new Device(), { page: await alice.page.context().newPage() })
  await tab.page.goto(alice.page.url())
  await tab.row('Confidential')

  await lockNow(alice)
  await Promise.all([alice, tab].map(awaitLock))
  assert.deepEqual(await listReadableRecords(alice), [])
  assert.doesNotMatch(await tab.page.content(), /Confidential|Finance|Alice/)
  await submitPin(alice, '000001')
  await alice.see('[role=alert]', '4 attempts left')
  await review(alice, 'lock-pin')
  await submitPin(alice, pin)
  await tab.row('Confidential')
  await until('the draft is back', async () => await alice.composer().inputValue() === 'A draft')
  assert.deepEqual(await alice.page.evaluate(() => window.sotto.account.remote('outbox').list()), [unsent])
  await tab.page.close()
})

test('a passkey unlocks the offline cache without the server', { timeout }, async () => {
  const context = bob.page.context()
  const session = await context.newCDPSession(bob.page)
  await session.send('WebAuthn.enable')
  const options = { protocol: 'ctap2', ctap2Version: 'ctap2_1', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, hasPrf: true }
  await session.send('WebAuthn.addVirtualAuthenticator', { options })
  await runCtl(server, 'devices', 'policy', '--lock', '30s')
  await refreshTokens(bob)
  await runCtl(server, 'devices', 'policy', '--lock', '1h')
  await bob.see('[data-lock=setup]')
  await review(bob, 'lock-setup-phone')
  await bob.click('create-passkey')
  await bob.row('Confidential')
  await bob.page.waitForFunction(() => navigator.serviceWorker.controller)
  await context.setOffline(true)
  await bob.page.reload()
  await awaitLock(bob)
  await review(bob, 'lock-passkey')
  await bob.click('submit')
  await bob.row('Confidential')
  await context.setOffline(false)
})

test('a meeting continues while the application is locked', { timeout }, async () => {
  const readMeeting = () => alice.page.evaluate(() => [window.sotto.state.screen, performance.timeOrigin])
  await alice.page.click('.shell-nav a[href="/"]')
  await alice.click('new')
  await alice.click('camera')
  await alice.click('join')
  await alice.see('.tile[data-participant]')
  const joined = await readMeeting()
  await alice.page.click('.shell-nav a[href^="/messages"]')
  await alice.see('.msg-space', 'Finance')
  await lockNow(alice)
  await alice.click('unlock')
  await alice.see('#pin')
  assert.doesNotMatch(await alice.page.content(), /Confidential|Finance/)
  await review(alice, 'lock-meeting')
  await submitPin(alice, pin)
  await lockNow(alice)
  await alice.see('[data-action=unlock]')
  assert.deepEqual(await readMeeting(), joined)
  await alice.click('leave')
  await awaitLock(alice)
  assert.equal(await alice.page.evaluate(() => window.sotto.state.own.microphone.on), false)
  await submitPin(alice, pin)
  await alice.page.waitForFunction(() => window.sotto.state.own.microphone.on)
})

test('a call that everyone leaves while locked ends at once, and its chat is posted after unlocking', { timeout }, async () => {
  const carol = await Device.open(browser, server, 'Carol Diaz', '/messages')
  await carol.signUp(await alice.invite(carol.email))
  await submitPin(carol, pin, '#repeated')
  await alice.page.click('.shell-nav a[href^="/messages"]')
  await carol.click('new-conversation')
  await carol.click('new-direct', carol.page.locator('.menu'))
  await carol.pickPerson('Alice', 'Alice')
  await carol.click('start-audio-call')
  await inCall(carol)
  await answerCall(alice)
  await alice.see('[data-mark=archive]')
  await writeInCall(alice, 'Before the lock')
  const prompts = []
  for (const device of [alice, carol]) {
    device.page.on('dialog', (dialog) => { prompts.push(dialog.type()); void dialog.accept() })
    await lockNow(device)
    await device.see('.lock-banner')
  }
  await writeInCall(alice, 'While locked')
  await carol.see('[data-action=chat]', '2')
  await alice.click('leave')
  await carol.page.locator('.meeting').waitFor({ state: 'detached', timeout: 20_000 }) // Alice's lease lasts at least 30 s
  for (const device of [alice, carol]) {
    await awaitLock(device)
    assert.deepEqual((await listReadableRecords(device)).filter((name) => name !== 'hosts'), [])
  }
  assert.deepEqual(prompts, [])
  await submitPin(carol, pin)
  await openCallChat(carol, 'While locked')
  assert.deepEqual(await carol.page.locator('.call-chat li p').allTextContents(), ['Before the lock', 'While locked'])
  await carol.page.close()
})

test('five wrong PINs end the session, also across a reload', { timeout }, async () => {
  await alice.page.goto(`${server.url}/messages`)
  for (const text of ['4 attempts', '3 attempts', '2 attempts', 'One more']) {
    await submitPin(alice, '000001')
    await alice.see('[role=alert]', text)
  }
  await alice.page.reload()
  await submitPin(alice, '000001')
  await alice.see('.notice', 'too many wrong PINs')
  assert.deepEqual((await runCtl(server, 'devices', alice.email)).devices, [])
  await alice.signIn()
  await submitPin(alice, '720594', '#repeated')
  await alice.openSpace('Finance')
  assert.equal(await alice.composer().inputValue(), '')
})

test('the lock follows the policy, and a locked device can sign out', { timeout }, async () => {
  await runCtl(server, 'devices', 'policy', '--lock', '0')
  await refreshTokens(alice)
  await alice.page.waitForFunction(() => window.sotto.account.state.lock === 'off')
  await alice.page.reload()
  await alice.row('Confidential')
  await runCtl(server, 'devices', 'policy', '--lock', '1h')
  await refreshTokens(alice)
  await alice.page.waitForFunction(() => window.sotto.account.state.lock === 'unlocked')
  await alice.page.reload()
  await awaitLock(alice)
  await alice.click('sign-out')
  await alice.click('submit', alice.page.locator('dialog'))
  await alice.see('#password')
  await until('the service has signed it out', async () => (await runCtl(server, 'devices', alice.email)).devices.length === 0)
})

test('an idle device locks itself, and still carries out a wipe', { timeout }, async () => {
  await awaitLock(bob)
  await runCtl(server, 'devices', 'wipe', bob.email)
  await bob.page.reload()
  await until('the wipe is confirmed', async () => (await runCtl(server, 'devices', 'wipes')).wipes[0].state === 'completed')
  await bob.see('#password')
})
