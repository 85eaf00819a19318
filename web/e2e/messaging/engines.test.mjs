// Signing in and messaging in Firefox and in WebKitGTK, with a colleague in Chromium.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, pictures, root, Server, until } from '../lab/index.ts'
import { Device, emailOf, password } from './messaging.mjs'
import { awaitCached, awaitServiceWorker, listStorage, startLink } from './offline.mjs'
import { needsTool } from '../lab/require.mjs'
import { openWebKitPage } from '../lab/webkit.mjs'

const server = new Server()
const timeout = 240_000
const composer = '.msg-main textarea'
let browser, link, alice

before(async () => {
  mkdirSync(pictures, { recursive: true })
  ;[browser, link] = await Promise.all([chromium({ devices: 1 }), startLink(server), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  const bob = await Device.open(browser, server, 'Bob Ito')
  await bob.signUp(await alice.invite(bob.email))
  await bob.page.close()
  await alice.page.click('a[href="/messages"]')
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

/** Signs Bob in, converses online and offline, and signs him out. */
async function converse(page, engine) {
  const see = (selector, text = '') => until(`${engine} shows ${selector} ${text}`, () => page.evaluate((s, t) => {
    if ([...document.querySelectorAll(s)].some((e) => String(e.value || e.textContent).includes(t))) return true
    throw new Error(document.body.innerText)
  }, selector, text))
  const click = (selector) => see(selector).then(() => page.click(selector))
  const type = (selector, text) => see(selector).then(() => page.type(selector, text))

  link.setMode('up')
  await alice.createGroup(engine, ['Bob'])
  await alice.send('こんにちは **Bob**')
  await page.goto(`${link.url}/messages`)
  await page.evaluate(() => {
    window.errors = []
    for (const name of ['error', 'unhandledrejection', 'securitypolicyviolation']) addEventListener(name, (e) => window.errors.push(String(e.message ?? e.reason ?? e.violatedDirective)))
  })
  await type('#email', emailOf('Bob'))
  await type('#password', `${password}\n`)
  await click(`a[href="${new URL(alice.page.url()).pathname}"]`)
  await see('.msg-row strong', 'Bob')
  await type(composer, `Hello from ${engine}\n`)
  await alice.act(`Hello from ${engine}`, 'reply')
  await alice.send('In a thread', '.msg-panel')
  await click('[data-action=open-thread]')
  await see('.msg-panel .msg-row', 'In a thread')
  await type('.msg-panel textarea', 'A reply\n')
  await alice.row('A reply', '.msg-panel')
  await Promise.all([alice.click('close-panel'), click('[data-action=close-panel]')])
  await alice.attach(join(root, 'web/public/icons/icon-192.png'))
  await alice.sendFiles(1, 'The icon')
  await until(`${engine} decrypts the image`, () => page.evaluate(() => document.querySelector('.msg-row img')?.naturalWidth > 0))
  await type(composer, 'Written offline')
  await page.screenshot({ path: join(pictures, `messages-${engine}.png`) })
  assert.deepEqual(await page.evaluate(() => window.errors), [])

  await awaitCached({ page }, ['Written offline', 'The icon', 'Alice Moreau'])
  await awaitServiceWorker({ page })
  link.setMode('down')
  await page.reload()
  await see('.msg-row', 'こんにちは')
  await see(composer, 'Written offline')
  await click('[data-action=send]')
  await see('.shell-banner', 'Offline')
  await alice.send('Meanwhile')
  link.setMode('up')
  await Promise.all([alice.row('Written offline'), see('.msg-row', 'Meanwhile')])

  for (const action of ['account-menu', 'account', 'sign-out']) await click(`[data-action=${action}]`)
  await until('only the vault remains', async () => (await listStorage({ page })).join() === 'sotto')
}

// Row C17.
test('Firefox signs in and converses, also offline', { timeout }, async (t) => {
  const other = await firefox()
  t.after(() => other.close())
  await converse(await other.newPage(), 'Firefox')
})

// Row C17.
test('WebKitGTK signs in and converses, also offline', { timeout, skip: needsTool('WebKitWebDriver') || needsTool('Xvfb') }, async (t) => {
  await converse(await openWebKitPage(t), 'WebKit')
})

test('a browser without WebRTC is told so in the preview, at the join and as a viewer', { timeout }, async () => {
  const guest = await Device.open(browser, server, 'Gus')
  await guest.page.addInitScript(() => delete window.RTCPeerConnection)
  await guest.page.goto(`${server.url}/?name=Gus&camera=off&microphone=off`)
  await guest.click('new')
  await guest.see('.room-encryption', 'WebRTC')
  await guest.click('join')
  await guest.see('body', 'does not support WebRTC')
  await guest.page.goto(guest.page.url().replace('/m/', '/watch/'))
  await guest.see('body', 'WebRTC')
  await guest.page.close()
})

test('a meeting starts while the storage does not answer', { timeout }, async () => {
  const guest = await Device.open(browser, server, 'Gus')
  await guest.click('new') // creates the vault
  const blocker = await guest.page.context().newPage()
  await blocker.goto(`${server.url}/icons/icon-192.png`)
  await blocker.evaluate(() => new Promise((resolve) => {
    indexedDB.open('sotto').onsuccess = ({ target }) => {
      const store = target.result.transaction('account', 'readwrite').objectStore('account')
      const hold = () => { store.count().onsuccess = () => resolve(hold()) }
      hold()
    }
  }))
  await guest.page.goto(`${server.url}/?name=Gus&camera=off&microphone=off`)
  await guest.click('new')
  await guest.click('join')
  await guest.see('.tile', 'Gus')
  await guest.page.context().close()
})

test('without a trusted certificate there is no service worker, and drafts survive all the same', { timeout }, async () => {
  await alice.createGroup('Notes', [])
  await alice.composer().fill('Half a sentence')
  await awaitCached(alice, ['Half a sentence'])
  await alice.page.reload()
  assert.equal(await alice.composer().inputValue(), 'Half a sentence')
  assert.deepEqual([await listStorage(alice), alice.errors], [['sotto', 'sotto-cache'], []])
})
