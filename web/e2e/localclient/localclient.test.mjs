// sotto-client (rows TR3, TR4): browsers use an appliance whose own web client has been altered, and run none of its script.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, pictures, root, sameSecurityCode, Server, until } from '../lab/index.ts'
import { readIdentityPin, startLocalClient } from './localclient.mjs'
import { Device } from '../messaging/messaging.mjs'
import { startOidcProvider, startSimpleSaml } from '../identity/providers.mjs'
import { needsTool } from '../lab/require.mjs'
import { selected, unless } from '../suites.mjs'

const timeout = 240_000
const small = { width: 320, height: 180 }
const dir = mkdtempSync(join(tmpdir(), 'sotto-altered-'))
const server = new Server('[server]\nurl = "https://localhost:8443"\n')
const certificate = join(server.data, 'tls/cert.pem')
let browser
let client
let alice

/** Returns a copy of the binary in which a statement of the web client's script is replaced. */
function alterBinary(original) {
  const bytes = readFileSync(original)
  const [script] = /assets\/index-[\w-]+\.js/.exec(readFileSync(join(root, 'web/dist/index.html'), 'utf8'))
  const source = readFileSync(join(root, 'web/dist', script))
  const statement = /addEventListener\(.pageshow.,\w+=>\w+\.persisted&&[\w$]+\(\)\)/.exec(source.toString('latin1'))
  assert.ok(statement && bytes.includes(source), 'the binary has the statement')
  bytes.write('window.altered=!0'.padEnd(statement[0].length), bytes.indexOf(source) + statement.index)
  writeFileSync(join(dir, 'sotto'), bytes, { mode: 0o755 })
  return join(dir, 'sotto')
}

const ctl = (...args) => execFileSync(server.binary, ['ctl', ...args, '-config', server.config, '-data', server.data], { encoding: 'utf8' })
const isAltered = ({ page }) => page.evaluate(() => window.altered === true)
const signedInUser = ({ page }) => until('a signed-in user', () => page.evaluate(() => window.sotto?.account.state.user))

before(async () => {
  server.binary = alterBinary(server.binary)
  ;[browser] = await Promise.all([chromium(), server.start()])
  client = await startLocalClient(server.url, certificate, '--identity-pin', await readIdentityPin(server))
  alice = await Device.open(browser, client, 'Alice Moreau')
  await alice.claim(server)
}, { timeout })

after(async () => {
  await Promise.all([browser?.close(), client?.stop(), server.stop()])
  rmSync(dir, { recursive: true })
})

// Row TR3.
test('a meeting through sotto-client runs none of the altered script', { timeout }, async (t) => {
  const control = await Device.open(browser, server, 'Control')
  await until('the altered script runs at the appliance', () => isAltered(control))
  await control.page.close()

  const origins = new Set()
  const prepare = (page) => page.on('request', (request) => origins.add(new URL(request.url()).origin))
  const host = await browser.person('Alice Moreau', `${client.url}/sign-in`, { tone: 440, hue: 20, ...small, prepare })
  await Object.assign(new Device(), { page: host.page, email: alice.email }).signIn()
  await signedInUser(host)
  await host.do(() => { navigator.clipboard.writeText = async (text) => { window.copied = text } })
  await host.page.click('[data-action=new]')
  await host.page.click('[data-action=join]')
  await until('the meeting has begun', () => host.do(() => window.sotto.state.media === 'connected'))
  assert.deepEqual(await host.do(() => navigator.serviceWorker.getRegistrations()), [], 'no service worker stands between the page and the binary')
  await host.page.locator('[data-action=invite]:visible').first().click()
  const link = await until('a link', () => host.do(() => window.copied))
  assert.match(link, /^https:\/\/localhost:8443\/m\/[\w-]+#id=/)

  // The guest pastes the link into the start page of its own sotto-client.
  const other = selected('browsers') ? await firefox() : browser
  t.after(() => other === browser || other.close())
  const guest = await other.person('Guest', client.url, { tone: 660, hue: 200, ...small })
  await guest.page.waitForSelector('#link')
  await guest.page.type('#link', link.replace('#', '?name=Guest&autojoin=1#'))
  await guest.page.keyboard.press('Enter')
  await sameSecurityCode([host, guest])
  await Promise.all([host.seesAndHears([guest]), guest.seesAndHears([host])])
  await until('the host is verified', async () => (await guest.encryption()).members.some((m) => m.identity?.state === 'verified'))

  await host.page.click('[data-action=chat]')
  await host.page.fill('textarea', link)
  await host.page.keyboard.press('Enter')
  assert.equal(await host.page.getAttribute('.bubble a', 'href'), link.replace(server.url, client.url))

  assert.deepEqual([await isAltered(host), await isAltered(guest), new URL(guest.page.url()).origin], [false, false, client.url])
  assert.deepEqual([...origins], [client.url])
  assert.doesNotMatch(client.log, /WARN/)
  await Promise.all([host.close(), guest.close()])
})

test('without an identity pin the first sign-in asks, and with another pin there is none', { timeout }, async (t) => {
  const [domain, fingerprint] = (await readIdentityPin(server)).split('/')
  const openSignIn = async (name, ...flags) => {
    const local = await startLocalClient(server.url, certificate, ...flags)
    t.after(() => local.stop())
    const device = await Device.open(browser, local, 'Alice Moreau')
    await device.page.goto(`${local.url}/sign-in`)
    assert.ok((await device.page.textContent('.prints')).includes(domain + fingerprint))
    assert.equal(await device.page.locator('input').count(), 0)
    await device.page.screenshot({ path: join(pictures, `localclient-${name}.png`) })
    return device
  }
  const unpinned = await openSignIn('unpinned', '--port', '8472')
  await unpinned.page.click('[data-action=trust]')
  await unpinned.signIn()
  await signedInUser(unpinned)

  const { page } = await openSignIn('substituted', '--port', '8473', '--identity-pin', `${domain}/${'00'.repeat(32)}`)
  assert.equal(await page.locator('[data-action=trust]').count(), 0)
  await Promise.all([page.close(), unpinned.page.close()])
})

test('no response of a hostile appliance runs on the local origin', { timeout, skip: unless('browsers') }, async (t) => {
  const script = 'new BroadcastChannel("ran").postMessage(location.href)'
  const hostile = createServer({ cert: readFileSync(certificate), key: readFileSync(join(server.data, 'tls/key.pem')) }, (request, response) => {
    const query = new URL(request.url, server.url).searchParams
    const type = query.get('type') ?? 'application/json'
    response.writeHead(Number(query.get('status') ?? 200), {
      ...(type && { 'content-type': type }), location: 'https://localhost:8443/', refresh: '0;url=https://localhost:8443/', 'service-worker-allowed': '/',
      'clear-site-data': '"storage"', 'set-cookie': 'a=b', 'content-security-policy': "script-src * 'unsafe-inline'",
    })
    response.end(query.has('page') ? `<svg xmlns="http://www.w3.org/2000/svg"><script>${script}</script></svg>` : script)
  })
  await new Promise((resolve) => hostile.listen(8446, '127.0.0.1', resolve))
  const second = await startLocalClient('localhost:8446', certificate, '--port', '8471')
  t.after(() => Promise.all([second.stop(), hostile.close()]))
  const { page } = await Device.open(browser, second, 'Alice')
  await page.evaluate(() => {
    window.ran = []
    window.channel = Object.assign(new BroadcastChannel('ran'), { onmessage: ({ data }) => window.ran.push(data) })
    localStorage.setItem('kept', 'yes')
  })
  const types = ['text/javascript', 'text/html', 'image/svg+xml', 'application/xhtml+xml', 'text/plain', 'application/json', '']
  const urls = [200, 302, 404].flatMap((status) => types.map((type) => `${second.url}/api/x?${new URLSearchParams({ type, status })}`))
  for (const url of urls) {
    const loaded = await page.evaluate(async (src) => {
      const settle = (target) => new Promise((resolve) => Object.assign(target, { onload: () => resolve(true), onerror: () => resolve(false) }))
      await fetch(src)
      return Promise.all([
        settle(document.head.appendChild(Object.assign(document.createElement('script'), { src }))), settle(new Worker(src)),
        import(src).then(() => true, () => false), navigator.serviceWorker.register(src, { scope: '/' }).then(() => true, () => false),
      ])
    }, url)
    assert.deepEqual(loaded, [false, false, false, false], url)
  }
  for (const url of urls) {
    // An error page commits after goto() has failed, and would interrupt the tab's next navigation.
    const tab = await page.context().newPage()
    await tab.goto(`${url}&page`).catch(() => {}) // a download, or an error page
    assert.doesNotMatch(tab.url(), /8443/)
    assert.equal(await tab.locator('svg script').count().catch(() => 0), 0, url)
    await tab.close()
  }
  assert.deepEqual(await page.evaluate(() => [window.ran, localStorage.getItem('kept'), document.cookie]), [[], 'yes', ''])

  // A page of another origin cannot use the port.
  const tab = await page.context().newPage()
  await tab.goto(`${client.url}/.well-known/sotto-client`)
  const opened = await tab.evaluate((url) => new Promise((resolve) => Object.assign(new WebSocket(url), { onopen: () => resolve(true), onerror: () => resolve(false) })), 'ws://localhost:8471/ws')
  assert.equal(opened, false)
  await until('the refusal is logged', () => second.log.includes('refused a request from another site'))
  await page.context().close()
})

test('sign-in with a password and TOTP, and messages', { timeout, skip: unless('identity') || needsTool('oathtool') }, async () => {
  const computeCode = (secret, steps) => execFileSync('oathtool', ['--totp', '--base32', '--now', `@${Math.floor(Date.now() / 1000) + 30 * steps}`, secret], { encoding: 'utf8' }).trim()
  const bob = await Device.open(browser, client, 'Bob Okafor')
  await bob.signUp(await alice.invite(bob.email))
  await bob.page.goto(`${client.url}/account`)
  await bob.click('add-totp')
  assert.equal(await bob.page.locator('[data-action=add-passkey]').count(), 0)
  const secret = new URL(await bob.page.getAttribute('a[href^=otpauth]', 'href')).searchParams.get('secret')
  await bob.page.fill('#totp-code', computeCode(secret, 0))
  await bob.page.keyboard.press('Enter')
  await bob.click('codes-saved')

  await alice.page.goto(`${client.url}/messages`)
  await alice.createGroup('Plans', ['Bob Okafor'])
  await alice.send(`See ${server.url}/account`)
  await alice.attach({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.alloc(300_000, 'x') })
  await alice.sendFiles(1)

  const laptop = await Device.open(browser, client, 'Bob Okafor', '/sign-in?to=/messages')
  await laptop.signIn()
  await laptop.page.fill('#totp-code', computeCode(secret, 1))
  await laptop.page.keyboard.press('Enter')
  await laptop.openSpace('Plans')
  assert.equal(await (await laptop.row('See')).locator('a').getAttribute('href'), `${client.url}/account`)
  await laptop.row('notes.txt')
  assert.doesNotMatch(client.log, /WARN/)
})

test('single sign-on with the local origin registered', { timeout, skip: unless('identity') || needsTool('simplesamlphp') }, async (t) => {
  const users = { olivia: { email: 'olivia@example.org', name: 'Olivia Hart', groups: [] }, saki: { email: 'saki@example.net', name: '佐藤 咲', groups: ['it'] } }
  const [oidc, saml] = await Promise.all([startOidcProvider(users, [`${client.url}/sign-in/callback`]), startSimpleSaml(users)])
  t.after(() => Promise.all([oidc.stop(), saml.stop()]))
  const common = ['--origin', client.url, '--create-accounts', '--enabled']
  ctl('sso', 'add', 'Example SAML', '--metadata', saml.metadataFile, '--mail-domain', 'example.net', ...common)
  saml.register(ctl('sso', 'metadata', 'Example SAML'))
  ctl('sso', 'add', 'Example ID', '--issuer', oidc.issuer, '--client-id', oidc.clientId, '--client-secret-file', oidc.secretFile, '--ca-file', oidc.certificateFile,
    '--private-network', '--mail-domain', 'example.org', ...common)
  for (const [provider, username] of [[oidc, 'olivia'], [saml, 'saki']]) {
    const device = await Device.open(browser, client, username, '/sign-in')
    await device.page.fill('#email', users[username].email)
    await device.page.keyboard.press('Enter')
    await provider.logIn(device.page, username)
    assert.equal((await signedInUser(device)).email, users[username].email)
    assert.equal(new URL(device.page.url()).origin, client.url)
  }
})
