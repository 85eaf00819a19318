// Feature switches, file rules by client type, the encrypted local store, remote wipe and the idle timeout, in Chromium.
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, root, Server, until } from '../lab/index.ts'
import { Device, password } from '../messaging/messaging.mjs'
import { needsCommit } from '../lab/require.mjs'

const server = new Server()
const out = join(root, 'web/e2e/out')
const timeout = 240_000
let browser
let alice // the administrator

const ctl = async (...args) => JSON.parse((await promisify(execFile)(server.binary, ['ctl', '-data', server.data, '-json', ...args])).stdout || 'null')
const screenshot = ({ page }, name) => page.screenshot({ path: join(out, `${name}.png`), animations: 'disabled' })
const readState = ({ page }) => page.evaluate(() => window.sotto.account.settled())

async function signUp(name, options = {}) {
  const device = await Device.open(browser, server, name, '/', options)
  await device.signUp(await alice.invite(device.email))
  return device
}

/** Returns the names of the vault's records, everything in them as text, and whether any key is extractable. */
const dumpVault = ({ page }) => page.evaluate(async () => {
  const settle = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
  const store = (await settle(indexedDB.open('sotto'))).transaction('account').objectStore('account')
  const [names, records] = await Promise.all([settle(store.getAllKeys()), settle(store.getAll())])
  let extractable = false
  const text = JSON.stringify(records, (_, value) => {
    if (value instanceof CryptoKey) extractable ||= value.extractable
    return value instanceof ArrayBuffer ? new TextDecoder().decode(value) : value
  })
  return { names, text, extractable }
})

before(async () => {
  mkdirSync(out, { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

async function upgradeFrom(release, name, hasOutbox) {
  const types = { js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml' }
  const serveRelease = (page) => page.context().route(({ pathname }) => pathname === '/' || pathname.startsWith('/assets/'), (route) => {
    const path = new URL(route.request().url()).pathname.replace(/^\/$/, '/index.html')
    return route.fulfill({ body: execFileSync('git', ['show', `${release}:web/dist${path}`], { cwd: root }), contentType: types[path.split('.').pop()] ?? 'text/html' })
  })
  // Chromium treats a page that the test serves as a public site, which needs permission to reach localhost.
  const user = await signUp(name, { prepare: (page) => Promise.all([serveRelease(page), page.context().grantPermissions(['local-network-access'])]) })
  const entry = { id: 'm1', space: 's1', thread: 0, content: { text: 'unsent' }, error: 'forbidden' }
  if (hasOutbox) await user.page.evaluate((unsent) => window.sotto.account.remote('outbox').add(unsent), entry)
  const { device } = await readState(user)
  const old = await dumpVault(user)
  assert.ok(old.names.includes('session') && old.text.includes(user.email) && old.text.includes('sf1.'), 'the release stores plaintext')

  await user.page.context().unrouteAll()
  const second = await user.page.context().newPage() // two tabs migrate at once
  await Promise.all([user.page.reload(), second.goto(server.url)])
  for (const page of [user.page, second]) assert.equal((await readState({ page })).device, device)
  await until('the offline cache has its key', async () => (await dumpVault(user)).names.includes('encrypted cache'))
  const { names, text, extractable } = await dumpVault(user)
  assert.deepEqual(names, ['encrypted cache', 'encrypted session', ...(hasOutbox ? ['outbox'] : []), 'trust'])
  assert.deepEqual([user.email, name, 'st1.', 'sf1.'].filter((secret) => text.includes(secret)), [])
  assert.equal(extractable, false)
  await user.account('rename', `${name} Renamed`) // uses the device key and the refresh token
  if (hasOutbox) assert.deepEqual(await user.page.evaluate(() => window.sotto.account.remote('outbox').list()), [entry])
  await user.page.context().close()
}

const skip = needsCommit('996f668')

// Row DV8. The first release stored the session; the later one also has the outbox and an attestation.
test('the stores of earlier releases are encrypted, and their users stay signed in', { skip, timeout }, async () => {
  await upgradeFrom('996f668', 'Olive', false)
  await upgradeFrom('9e2701a0', 'Oscar', true)
})

// Rows AD3 and DV4.
test('the page follows feature switches, and a download is refused by client type', { timeout }, async () => {
  const bob = await signUp('Bob Ito', { locale: 'ja-JP' })
  await alice.page.goto(`${server.url}/messages`)
  await alice.createGroup('Plans', ['Bob'])
  await alice.attach({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('plan') })
  await alice.sendFiles(1)
  await ctl('messaging', 'settings', 'set', 'downloads', 'clients=mobile,app')
  await alice.click('download', await alice.see('.msg-row:not(.pending) .msg-file', 'plan.txt'))
  await alice.see('.notice', 'does not allow this file transfer')
  await ctl('messaging', 'settings', 'set', 'downloads', 'clients=browser')
  assert.equal(String((await alice.download('plan.txt')).content), 'plan')

  const setFeatures = async (...switches) => {
    await ctl('features', 'set', '--user', bob.email, ...switches)
    await bob.account('rename', bob.name) // fetches new tokens
  }
  await setFeatures('meetings=off', 'files=off')
  await bob.see('[data-feature=meetings]', '会議を作成できません')
  assert.equal(await bob.page.locator('[data-action=new]:visible, [data-action=schedule]:visible, [data-action=personal]:visible').count(), 0)
  await screenshot(bob, 'policy-no-meetings-ja')
  await bob.page.click('a[href="/messages"]')
  await bob.openSpace('Plans')
  await bob.click('download', await bob.see('.msg-file', 'plan.txt'))
  await bob.see('.notice', '無効にされています')
  assert.equal(await bob.page.locator('[data-action=attach]:visible').count(), 0)
  await setFeatures('messaging=off')
  await bob.page.reload()
  await bob.see('.problem', '無効にされています')
  await screenshot(bob, 'policy-no-messaging-ja')
  assert.deepEqual(bob.errors, [])
  await bob.page.context().close()
})

async function expectWipe(name, requestWipe) {
  const user = await signUp(name)
  const { page } = user
  await user.click('new')
  await page.waitForURL(/\/m\//)
  await page.evaluate(async () => {
    const spool = await (await navigator.storage.getDirectory()).getDirectoryHandle('sotto-downloads', { create: true })
    await spool.getFileHandle('copy', { create: true })
    await window.sotto.account.remote('outbox').add({ id: 'm1', space: 's1', thread: 0, content: { text: 'unsent' }, error: '' })
  })
  const listSiteData = () => page.evaluate(async () => [...Object.keys(localStorage), ...await Array.fromAsync((await navigator.storage.getDirectory()).keys())])
  assert.ok((await dumpVault(user)).names.includes('encrypted hosts'))
  await page.goto('about:blank')

  await requestWipe(user)
  const readStates = async () => (await ctl('devices', 'wipes', user.email)).wipes.map(({ state }) => state)
  assert.deepEqual(await readStates(), ['pending'])
  await page.goto(server.url)
  await user.see('.notice', 'has erased its data')
  await screenshot(user, 'policy-wiped')
  assert.deepEqual(await readStates(), ['completed'])
  assert.deepEqual([await listSiteData(), (await dumpVault(user)).names, (await readState(user)).user], [[], ['trust'], null])
  await page.context().close()
}

// Row DV2: a lost device, and a leaver.
test('a wiped browser erases its data when it is opened, and the administrator sees that', { timeout }, async () => {
  await expectWipe('Lena', async ({ email }) => ctl('devices', 'wipe', email, (await ctl('devices', 'list', email)).devices[0].id))
  await expectWipe('Leon', ({ email }) => ctl('users', 'remove', email))
})

// Row DV3. The shortest timeout is one minute.
test('an unattended page is signed out, and a page in a meeting is not', { timeout }, async () => {
  await ctl('policy', 'set', '--idle', '1m')
  const mia = await signUp('Mia', { width: 160, height: 90, fps: 1 })
  await mia.click('new')
  await mia.page.waitForURL(/\/m\//)
  await mia.page.evaluate(() => window.sotto.join())
  await until('Mia is in the meeting', () => mia.page.evaluate(() => window.sotto.state.screen === 'meeting'))
  const ida = await signUp('Ida')
  await ida.see('.notice', 'You will soon be signed out')
  await screenshot(ida, 'policy-idle-warning')
  await ida.see('.notice', 'You were signed out due to inactivity')
  await until('the service has ended the session', async () => (await ctl('devices', 'list', ida.email)).devices.length === 0)
  assert.equal((await mia.account('devices')).length, 1)
  await ida.account('signIn', ida.email, password)
})
