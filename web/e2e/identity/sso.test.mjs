// Rows TD5 and I1: single sign-on in a browser, through oidc-provider and SimpleSAMLphp, set up with `sotto ctl sso`.
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, firefox, root, Server, until } from '../lab/index.ts'
import { Device, password } from '../messaging/messaging.mjs'
import { startOidcProvider, startSimpleSaml } from './providers.mjs'
import { needsTool } from '../lab/require.mjs'

const listener = 'https://localhost:8445' // of the identity service
const server = new Server(`[server]\nurl = "https://localhost:8443"\n[identity]\nlisten = "127.0.0.1:8445"\nurl = "${listener}"\n`)
const timeout = 240_000
const skip = needsTool('simplesamlphp')
const manyGroups = Array.from({ length: 1500 }, () => randomUUID())
const oidcUsers = {
  olivia: { email: 'Olivia@example.org', name: 'Olivia Hart', groups: ['sales', 'it'] },
  alice: { email: 'alice@example.org', name: 'Alice Moreau', groups: ['it'] },
}
const samlUsers = { saki: { email: 'saki@example.net', name: '佐藤 咲', groups: [...manyGroups, 'cn=it,dc=example,dc=net'] } }
let browser
let oidc
let saml
let alice // the local administrator
let consoleOrigin

const ctl = async (...args) => (await promisify(execFile)(server.binary, ['ctl', ...args, '-config', server.config, '-data', server.data])).stdout
const failingCtl = (...args) => ctl(...args).then(() => assert.fail('the command succeeded'), (error) => error.stdout)
const screenshot = ({ page }, name) => page.screenshot({ path: join(root, 'web/e2e/out', `${name}.png`), animations: 'disabled' })
const signedInUser = ({ page }) => until('a signed-in user', () => page.evaluate(() => window.sotto?.account.state.user))

async function beginSignIn(email, path = '/sign-in', options = {}) {
  const device = await Device.open(browser, server, email, path, { width: 320, height: 180, ...options })
  await device.page.fill('#email', email)
  await device.page.keyboard.press('Enter')
  return device
}

/** Signs in on a first device, receives a message, and reads it on a second one. Then meets a guest. */
async function useAccount(provider, username, { email, name }) {
  const first = await beginSignIn(email)
  await provider.logIn(first.page, username)
  const user = await signedInUser(first)
  await first.page.goto(`${server.url}/account`)
  await first.see('[data-section=sso]', 'is linked')
  assert.equal(await first.page.isVisible('#new-password'), false)
  await first.page.close()
  await alice.page.goto(`${server.url}/messages`)
  await alice.page.fill('#msg-search', username)
  await (await alice.see('.msg-spaces .msg-person', name)).click()
  await alice.see('.msg-who h2', name)
  await alice.send(`Welcome, ${name}`)
  await alice.row('Welcome')

  const second = await beginSignIn(email, '/messages')
  await provider.logIn(second.page, username)
  await second.openSpace('Alice Moreau')
  await second.shows([`Welcome, ${name}`])
  assert.equal((await signedInUser(second)).id, user.id)

  await second.page.goto(server.url)
  await signedInUser(second)
  await second.click('new')
  await second.click('join')
  await until('the meeting has begun', () => second.page.evaluate(() => window.sotto.state.media === 'connected'))
  const guest = await Device.open(browser, server, 'Guest', `${new URL(second.page.url()).pathname}?name=Guest&autojoin=1`, { kiosk: true, width: 320, height: 180 })
  const badge = guest.page.locator('.tile .identity[data-identity=verified]')
  assert.equal(await badge.getAttribute('aria-label'), `Verified by localhost as ${name} (${email.toLowerCase()}).`)
  await Promise.all([guest, second].map(({ page }) => page.close()))
  return user
}

before(async () => {
  mkdirSync(join(root, 'web/e2e/out'), { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  consoleOrigin = `https://localhost:${new URL(server.admin).port}`
  oidc = await startOidcProvider(oidcUsers, [server.url, consoleOrigin].map((origin) => `${origin}/sign-in/callback`))
  if (!skip) saml = await startSimpleSaml(samlUsers)
  alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
}, { timeout })

after(async () => {
  await Promise.all([browser?.close(), oidc?.stop(), saml?.stop(), server.stop()])
})

test('the test of an OIDC provider explains each mistake', { timeout }, async () => {
  await ctl('sso', 'add', 'Example ID', '--issuer', `${oidc.issuer}/`, '--client-id', oidc.clientId, '--mail-domain', 'example.org', '--origin', 'https://wrong.example.org', '--create-accounts')
  const expectHint = async (hint, ...fix) => {
    assert.match(await failingCtl('sso', 'test', 'Example ID'), hint)
    await ctl('sso', 'set', 'Example ID', ...fix)
  }
  await expectHint(/set --private-network/, '--private-network')
  await expectHint(/add the CA/, '--ca-file', oidc.certificateFile)
  await expectHint(/calls itself/, '--issuer', oidc.issuer)
  await expectHint(/failed +client .*invalid_client/, '--client-secret-file', oidc.secretFile)
  await expectHint(/register this redirect URI/, '--origin', server.url, '--origin', consoleOrigin, '--scope', 'groups', '--enabled')
  assert.doesNotMatch(await ctl('sso', 'test', 'Example ID'), /failed|warning/)
})

// Row TD5.
test('OIDC: a new user signs in, reads messages and is verified in a meeting', { timeout }, async () => {
  await ctl('groups', 'create', 'Sales')
  await ctl('sso', 'map', 'Example ID', 'sales', '--group', 'Sales')
  await ctl('sso', 'map', 'Example ID', 'it', '--role', 'admin')
  const user = await useAccount(oidc, 'olivia', oidcUsers.olivia)
  assert.deepEqual(user.roles, ['admin', 'member'])
  assert.match(await ctl('groups', 'members', 'Sales'), /olivia@example.org/)
})

for (const order of [[0, 1], [1, 0]]) {
  test(`two tabs at the provider each end signed in at their own page, in the order ${order}`, { timeout }, async () => {
    const paths = ['/recordings', '/calls']
    const { page } = await beginSignIn(oidcUsers.olivia.email, paths[0])
    await page.waitForSelector('#username')
    const tabs = [page, await page.context().newPage()]
    await tabs[1].goto(server.url + paths[1])
    await tabs[1].fill('#email', oidcUsers.olivia.email)
    await tabs[1].keyboard.press('Enter')
    await tabs[1].waitForSelector('#username')
    for (const i of order) {
      await oidc.logIn(tabs[i], 'olivia')
      await tabs[i].waitForURL(server.url + paths[i])
      await signedInUser({ page: tabs[i] })
      assert.equal(await tabs[i].isVisible('.problem'), false)
    }
    await page.context().close()
  })
}

/** Moves a session's last visit to its provider into the past, and makes the page refresh its tokens. */
async function ageSession(device, hours) {
  const id = await device.page.evaluate(() => window.sotto.account.state.device)
  execFileSync('sqlite3', ['-cmd', '.timeout 60000', join(server.data, 'identity/identity.db'), `UPDATE id_device SET provider_seen = provider_seen - ${hours * 3600e6} WHERE id = '${id}'`])
  await device.page.evaluate(() => void window.sotto.account.do.rename(window.sotto.account.state.user.name))
  return id
}

const readHoursLeft = ({ page }) => page.evaluate(() => (window.sotto.account.state.providerDueAt - Date.now()) / 3600_000)
const waitForRenewal = (device) => until('the session is renewed', async () => await readHoursLeft(device) > 23)

/** Chooses the banner's button, and returns the tab that it opens. */
async function openRenewal(device) {
  const [tab] = await Promise.all([device.page.context().waitForEvent('page'), device.click('renew')])
  return tab
}

async function openConversation() {
  const olivia = await beginSignIn(oidcUsers.olivia.email, '/messages')
  await oidc.logIn(olivia.page, 'olivia')
  await olivia.openSpace('Alice Moreau')
  await olivia.row('Welcome')
  return olivia
}

test('the daily renewal costs a click, and keeps the device, its drafts and its outbox', { timeout, skip: needsTool('sqlite3') }, async () => {
  const olivia = await openConversation()
  const device = await ageSession(olivia, 25)
  await olivia.see('.renewal', 'Confirm your sign-in')
  await screenshot(olivia, 'sso-renewal')
  await olivia.page.context().setOffline(true) // the last tokens last five more minutes
  await olivia.send('Sent late')
  await olivia.composer().fill('A draft')
  await olivia.page.context().setOffline(false)
  await openRenewal(olivia)
  await waitForRenewal(olivia)
  await alice.row('Sent late')
  assert.match(await olivia.composer().evaluate((field) => field.value ?? field.textContent), /A draft/)
  assert.equal(await olivia.page.evaluate(() => window.sotto.account.state.device), device)
  await olivia.page.context().close()
})

test('a meeting goes on while another tab renews the session', { timeout, skip: needsTool('sqlite3') }, async () => {
  const olivia = await openConversation()
  await olivia.page.goto(server.url)
  await signedInUser(olivia)
  await olivia.click('new')
  await olivia.click('join')
  const readSession = () => olivia.page.evaluate(() => window.sotto.state.media === 'connected' && window.sotto.state.me)
  const participant = await until('the meeting has begun', readSession)
  await ageSession(olivia, 25)
  await olivia.see('.renewal')
  await screenshot(olivia, 'sso-renewal-meeting')
  await olivia.click('renew')
  await waitForRenewal(olivia)
  await olivia.page.waitForSelector('.renewal', { state: 'detached' })
  await until('the other tab has closed', () => olivia.page.context().pages().length === 1)
  assert.equal(await readSession(), participant)
  await olivia.page.context().close()
})

test('an overdue session joins a meeting as a guest, without its provider', { timeout, skip: needsTool('sqlite3') }, async () => {
  const olivia = await openConversation()
  const { room } = JSON.parse(await ctl('conferences', 'open', '--json'))
  await olivia.page.context().clearCookies() // the provider would keep the page
  await ageSession(olivia, 25)
  await olivia.see('.renewal')
  await olivia.page.route('**/api/v1/**', (route) => (route.request().headers().authorization ? route.fulfill({ status: 401 }) : route.continue())) // as five minutes later
  await olivia.page.goto(`${server.url}/m/${room}`)
  await olivia.see('.renewal')
  await olivia.click('join')
  await until('the meeting has begun', () => olivia.page.evaluate(() => window.sotto.state.media === 'connected'))
  await olivia.page.context().close()
})

test('a user whom the provider refuses gets no tokens, and can sign out', { timeout, skip: needsTool('sqlite3') }, async () => {
  const olivia = await openConversation()
  await olivia.page.context().clearCookies() // her session at the provider
  const device = await ageSession(olivia, 25)
  const tab = await openRenewal(olivia)
  await oidc.logIn(tab, 'a-leaver')
  await tab.locator('.renewal [role=alert]', { hasText: 'you have not been given access' }).waitFor()
  assert.ok(await readHoursLeft(olivia) < 0)
  await tab.click('[data-action=renewal-sign-out]')
  await olivia.see('#email')
  await until('the service has closed the device', async () => !(await ctl('devices', 'list', 'olivia@example.org')).includes(device))
  await olivia.page.context().close()
})

test('an address alone links nothing; its owner links the account', { timeout }, async () => {
  const device = await beginSignIn(alice.email)
  await oidc.logIn(device.page, 'alice')
  await device.see('.problem', 'not linked')
  await device.see('[data-action=sso-sign-in]', 'Continue with Example ID')
  assert.equal(device.page.url(), `${server.url}/sign-in`)
  await device.audit()
  await screenshot(device, 'sso-not-linked')
  await device.page.fill('#password', password)
  await device.page.keyboard.press('Enter')
  const { id } = await signedInUser(device)
  await device.page.goto(`${server.url}/account`)
  await device.click('sso-link')
  await device.see('[data-section=sso]', 'is linked to Example ID')
  await screenshot(device, 'sso-linked')
  await device.page.close()
  const other = await beginSignIn(alice.email)
  await oidc.logIn(other.page, 'alice')
  assert.equal((await signedInUser(other)).id, id)
  await other.page.close()
})

// Rows TD5 and I1.
test('SAML: a user with 1500 groups signs in, reads messages and is verified in a meeting', { timeout, skip }, async () => {
  await ctl('sso', 'add', 'Example SAML', '--metadata', saml.metadataFile, '--mail-domain', 'example.net', '--origin', server.url, '--origin', consoleOrigin, '--create-accounts', '--enabled')
  await ctl('sso', 'map', 'Example SAML', 'cn=it,dc=example,dc=net', '--role', 'admin')
  saml.register(await ctl('sso', 'metadata', 'Example SAML'), { 'assertion.encryption': true }) // which does not compress
  const user = await useAccount(saml, 'saki', samlUsers.saki)
  assert.deepEqual(user.roles, ['admin', 'member'])
})

test('a sign-in that the SAML provider initiates starts a new flow, in Firefox', { timeout, skip }, async (t) => {
  saml.register(await ctl('sso', 'metadata', 'Example SAML'))
  const other = await firefox()
  t.after(() => other.close())
  const person = await other.person('Saki', `${saml.url}/saml2/idp/SSOService.php?spentityid=urn:sotto:localhost`, { tone: 440, hue: 200, kiosk: false })
  await saml.logIn(person.page, 'saki')
  assert.equal((await signedInUser(person)).email, samlUsers.saki.email)
})

test('a tampered assertion is refused and audited', { timeout, skip }, async () => {
  const prepare = (page) => page.route('**/sign-in/saml', (route) => {
    const form = new URLSearchParams(route.request().postData())
    form.set('SAMLResponse', btoa(atob(form.get('SAMLResponse')).replaceAll('saki@', 'boss@')))
    return route.continue({ postData: form.toString() })
  })
  const device = await beginSignIn(samlUsers.saki.email, '/sign-in', { prepare })
  await saml.logIn(device.page, 'saki')
  await device.see('.problem', 'was not accepted')
  assert.match(await ctl('audit', '--limit', '1000'), /sso\.sign-in.*signature is missing or invalid/)
  await device.page.close()
})

test('administrators sign in to the console through either provider', { timeout, skip }, async () => {
  const signIn = async (provider, username, email) => {
    const device = await Device.open(browser, { url: consoleOrigin }, username, '/console/')
    const hosts = new Set()
    device.page.on('request', (request) => request.method() === 'POST' && hosts.add(new URL(request.url()).origin))
    await device.page.fill('input[type=email]', email)
    await device.page.keyboard.press('Enter')
    await provider.logIn(device.page, username)
    await device.page.waitForSelector('.workspace')
    assert.doesNotMatch(device.page.url(), /code=|SAMLResponse/)
    await device.page.close()
    return hosts
  }
  await signIn(oidc, 'olivia', oidcUsers.olivia.email)
  assert.ok((await signIn(saml, 'saki', samlUsers.saki.email)).has(consoleOrigin))

  // With the consumer on the identity service's listener, the appliance receives no assertion.
  await ctl('sso', 'set', 'Example SAML', '--consumer-base', listener)
  saml.register(await ctl('sso', 'metadata', 'Example SAML'))
  assert.deepEqual([...await signIn(saml, 'saki', samlUsers.saki.email)], [saml.url, listener])
})

test('during an outage of a required provider, the local administrator signs in', { timeout }, async () => {
  await oidc.stop()
  await ctl('sso', 'set', 'Example ID', '--required')
  const device = await beginSignIn(alice.email, '/sign-in', { locale: 'ja-JP', viewport: { width: 390, height: 780 } })
  await device.see('.problem', 'ID プロバイダーに接続できません')
  await device.audit()
  await screenshot(device, 'sso-outage')
  await device.click('use-password')
  await device.page.keyboard.type(password)
  await device.page.keyboard.press('Enter')
  assert.equal((await signedInUser(device)).email, alice.email)
})
