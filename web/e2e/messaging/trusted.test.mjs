// Starting offline and Web Push, in browsers that verify the server's certificate against a CA in their own trust store.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { chromium as launcher } from 'playwright-core'
import { WebSocketServer } from 'ws'
import { chromiumFlags, firefox, Server, until } from '../lab/index.ts'
import { needsTool } from '../lab/require.mjs'
import { Device, emailOf, password } from './messaging.mjs'
import { awaitCached, awaitServiceWorker } from './offline.mjs'
import { pushSettings, requests, serviceOrigin } from './pushservice.mjs'

const timeout = 240_000
const scratch = mkdtempSync(join(tmpdir(), 'sotto-trusted-'))
const [ca, caKey, certificate, key, firefoxProfile] = ['ca.pem', 'ca-key.pem', 'cert.pem', 'key.pem', 'firefox'].map((name) => join(scratch, name))
const server = new Server(`[tls]\ncert_file = "${certificate}"\nkey_file = "${key}"\n[messaging]\n${pushSettings}`)

function issueCertificate() {
  const create = (...args) => execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '30', ...args], { stdio: 'pipe' })
  create('-subj', '/CN=Example CA', '-keyout', caKey, '-out', ca)
  create('-subj', '/CN=localhost', '-CA', ca, '-CAkey', caKey, '-addext', 'subjectAltName=DNS:localhost', '-addext', 'basicConstraints=CA:FALSE', '-keyout', key, '-out', certificate)
}

function trustAuthority(database) {
  mkdirSync(database, { recursive: true })
  execFileSync('certutil', ['-N', '-d', `sql:${database}`, '--empty-password'])
  execFileSync('certutil', ['-A', '-d', `sql:${database}`, '-n', 'Example CA', '-t', 'C,,', '-i', ca])
}

/** Starts Chromium on the profile in a home directory, whose NSS database has the trusted CAs. */
async function startChromium(home) {
  const context = await launcher.launchPersistentContext(join(home, 'profile'), {
    executablePath: '/usr/bin/chromium', args: [...chromiumFlags], locale: 'en-US', env: { ...process.env, HOME: home },
  })
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  return Object.assign(new Device(), { name: 'Alice Moreau', email: emailOf('Alice'), page })
}

/** Plays the browser's side of Mozilla's push service, so that Firefox itself subscribes and decrypts. */
async function startAutopush() {
  const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  const uaid = randomUUID().replaceAll('-', '')
  const send = (message) => sockets.clients.forEach((socket) => socket.send(JSON.stringify(message)))
  sockets.on('connection', (socket) => socket.on('message', (data) => {
    const { messageType, channelID } = JSON.parse(data)
    if (messageType === 'hello') send({ messageType, status: 200, uaid, use_webpush: true })
    if (messageType === 'register') send({ messageType, status: 200, channelID, pushEndpoint: `${serviceOrigin}/${channelID}` })
  }))
  await once(sockets, 'listening')
  return {
    url: `ws://127.0.0.1:${sockets.address().port}/`,
    forward: ({ path, headers, body }) => send({
      messageType: 'notification', channelID: path.slice(1), version: randomUUID(), data: body.toString('base64url'), headers: { encoding: headers['content-encoding'] },
    }),
    close: () => sockets.close(),
  }
}

describe('a certificate of a private CA', { skip: needsTool('certutil') || needsTool('openssl') }, () => {
  let autopush, alice, bobsBrowser, bob, spacePath

  async function startFirefox() {
    bobsBrowser = await firefox({
      profile: firefoxProfile,
      verifiesCertificates: true,
      prefs: {
        'dom.push.serverURL': autopush.url, 'dom.push.testing.allowInsecureServerURL': true, 'dom.push.connection.enabled': true,
        'permissions.default.desktop-notification': 1, 'alerts.useSystemBackend': false,
      },
    })
    bob = await bobsBrowser.newPage()
  }

  const seeInFirefox = (selector, text = '') => until(`Firefox shows ${selector} ${text}`, () =>
    bob.evaluate((s, t) => [...document.querySelectorAll(s)].some((element) => element.textContent.includes(t)), selector, text))

  before(async () => {
    issueCertificate()
    ;[join(scratch, '.pki/nssdb'), firefoxProfile].forEach(trustAuthority)
    autopush = await startAutopush()
    await server.start()
    ;[alice] = await Promise.all([startChromium(scratch), startFirefox()])
    await alice.page.goto(server.url)
    await alice.claim(server)
    await bob.goto(server.url)
    await bob.evaluate((form) => window.sotto.account.do.signUp(form), { email: emailOf('Bob'), name: 'Bob Ito', password, code: await alice.invite(emailOf('Bob')) })
    await alice.page.click('a[href="/messages"]')
    await alice.createGroup('Plans', ['Bob'])
    spacePath = new URL(alice.page.url()).pathname
  }, { timeout })

  after(async () => {
    await Promise.all([alice?.page.context().close(), bobsBrowser?.close()])
    autopush?.close()
    await server.stop()
    rmSync(scratch, { recursive: true })
  })

  test('a Chromium without the CA refuses the server', { timeout }, async (t) => {
    const { page } = await startChromium(join(scratch, 'other'))
    t.after(() => page.context().close())
    await assert.rejects(page.goto(server.url), /ERR_CERT_AUTHORITY_INVALID/)
  })

  test('Firefox subscribes, decrypts a push message and shows it', { timeout }, async () => {
    await bob.goto(`${server.url}/messages`)
    await until('Firefox has subscribed', () => bob.evaluate(() => performance.getEntriesByType('resource').some(({ name }) => name.endsWith('/push/subscription'))))
    await bob.goto(`${server.url}/icons/icon-192.png`)
    await until('a push message', async () => requests.length > 0 || (await alice.send('The secret plan'), await alice.row('secret plan'), false))
    autopush.forward(requests.shift())
    const [shown] = await until('the notification', () => bob.evaluate(async () => {
      const all = await (await navigator.serviceWorker.getRegistration('/')).getNotifications()
      return all.length > 0 && all.map(({ title, body, data }) => ({ title, body, path: data.path.split('?')[0] }))
    }))
    assert.deepEqual(shown, { title: 'New message', body: '', path: spacePath })
  })

  test('both browsers start while the server is down, and then catch up', { timeout }, async () => {
    await alice.send('Kickoff on Monday')
    await bob.goto(server.url + spacePath)
    for (const device of [alice, { page: bob }]) {
      await awaitCached(device, ['Kickoff on Monday'])
      await awaitServiceWorker(device)
    }
    await Promise.all([alice.page.context().close(), bobsBrowser.close(), server.kill()])

    ;[alice] = await Promise.all([startChromium(scratch), startFirefox()])
    await Promise.all([alice.page, bob].map((page) => page.goto(server.url + spacePath)))
    await Promise.all([alice.row('Kickoff on Monday'), seeInFirefox('.msg-row', 'Kickoff on Monday')])
    await Promise.all([alice.see('.shell-banner', 'Offline'), seeInFirefox('.shell-banner', 'Offline')])
    await alice.send('Written offline')
    await server.start()
    await seeInFirefox('.msg-row', 'Written offline')
  })
})
