// @ts-check
// The client recovers from what a phone does to a page. Chromium runs with the rules of Safari on iOS imitated.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, link, pictures, sameSecurityCode, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { startLink } from './offline.mjs'
import { actAsSystem, endConversion, interceptCapture } from '../lab/systemevents.mjs'

/** @typedef {import('playwright-core').Page} Page */

const server = new Server()
const timeout = 240_000
const small = { width: 320, height: 180 }
/** @type {Awaited<ReturnType<typeof chromium>>} */
let browser

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()])
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

/** In the page: no push in a tab, and no speaker or audio context without a gesture. */
function imitateSafari() {
  Reflect.deleteProperty(Navigator.prototype, 'userAgentData')
  Reflect.deleteProperty(window, 'PushManager')
  Object.defineProperties(navigator, { userAgent: { value: 'iPhone Safari/604.1' }, standalone: { value: false } })
  const requireGesture = () => {
    if (!['click', 'touchend', 'keydown', 'change'].includes(window.event?.type ?? '')) throw new DOMException('', 'NotAllowedError')
  }
  HTMLMediaElement.prototype.setSinkId = async function (value) {
    requireGesture()
    Object.defineProperty(this, 'sinkId', { value, configurable: true })
  }
  const started = new WeakSet()
  const { resume } = AudioContext.prototype
  AudioContext.prototype.resume = async function () {
    if (!started.has(this)) requireGesture()
    started.add(this)
    return resume.call(this)
  }
  const { start } = OscillatorNode.prototype
  OscillatorNode.prototype.start = function (when) {
    if (started.has(this.context)) document.body.dataset['sounded'] = ''
    start.call(this, when)
  }
  localStorage.setItem('sotto.speaker', 'out')
}

/** @param {Page} page */
const prepare = (page) => Promise.all([imitateSafari, interceptCapture].map((script) => page.addInitScript(script)))

test('a meeting keeps its speaker, and recovers capture and playback', { timeout }, async (t) => {
  const ann = await browser.person('Ann', `${server.url}/?lang=ja&name=Ann`, { tone: 523, hue: 200, ...small, viewport: { width: 390, height: 780 }, prepare })
  t.after(() => ann.close())
  /** @type {Page} */
  const page = ann.page
  await page.evaluate(() => window.sotto.newMeeting())
  await page.click('[data-action=join]')
  const bob = await browser.person('Bob', link(server, await page.evaluate(() => window.sotto.state.room), 'Bob', '&camera=off'), { tone: 784, hue: 30, prepare: undefined })
  t.after(() => bob.close())
  await sameSecurityCode([ann, bob])
  const awaitPlayback = () => until('Ann plays Bob on her speaker', () => page.$eval('audio', (audio) => !audio.paused && audio.sinkId === 'out'))
  await awaitPlayback()
  await page.$eval('audio', (audio) => audio.pause())
  await awaitPlayback()

  const resume = page.locator('[data-action=resume-capture]')
  for (const recover of [() => actAsSystem(page, 'unmute'), () => resume.click(), () => actAsSystem(page, 'show')]) {
    await actAsSystem(page, 'hide', 'mute')
    await resume.waitFor()
    await until('Bob sees Ann muted', () => bob.do(() => window.sotto.roster.find(({ name }) => name === 'Ann')?.tracks.every(({ muted }) => muted)))
    await page.screenshot({ path: join(pictures, 'interrupted.png') })
    await recover()
    await resume.waitFor({ state: 'detached' })
    await bob.seesAndHears([ann])
  }
})

test('a meeting tests its socket when the page becomes visible, and replaces a dead one', { timeout }, async (t) => {
  const ann = await browser.person('Ann', `${server.url}/?lang=en&name=Ann&camera=off&microphone=off`, { prepare: undefined })
  t.after(() => ann.close())
  /** @type {Page} */
  const page = ann.page
  await page.click('[data-action=new]')
  await page.click('[data-action=join]')
  await sameSecurityCode([ann])
  const { me } = await page.evaluate(() => window.sotto.state)
  const replaced = page.waitForEvent('websocket', (socket) => new URL(socket.url()).pathname === '/ws')
  // Only a socket that is used during the event dies, so the heartbeat cannot pass this test.
  await until('the page sends a ping', () => page.evaluate(() => {
    const { send } = WebSocket.prototype
    let sent = ''
    WebSocket.prototype.send = function (data) {
      sent += String(data)
      Object.assign(this, { send() {}, onmessage: null })
    }
    document.dispatchEvent(new Event('visibilitychange'))
    WebSocket.prototype.send = send
    return sent.includes('"ping"')
  }))
  await replaced
  await page.evaluate(() => window.sotto.chat('Back'))
  assert.equal(await page.evaluate(() => window.sotto.state.me), me)
})

test('the key that ends a conversion does not submit the sign-in form', { timeout }, async (t) => {
  const device = await Device.open(browser, server, 'Mio Tanaka', '/sign-in')
  t.after(() => device.page.close())
  await device.page.fill('#email', device.email)
  assert.ok(await endConversion(device, '#email', 'Enter'))
  await device.page.dispatchEvent('#email', 'keydown', { key: 'Enter', keyCode: 13 })
  await device.see('.field:has(#password)', 'required')
})

test('messaging on a phone', { timeout }, async (t) => {
  const relay = await startLink(server)
  const [alice, bob] = await Promise.all([Device.open(browser, relay, 'Alice Moreau', '/', { prepare }), Device.open(browser, server, 'Bob Ito')])
  /** @type {Page} */
  const page = alice.page
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  for (const device of [alice, bob]) await device.page.click('a[href="/messages"]')
  await alice.createGroup('Plans', ['Bob'])
  await bob.openSpace('Plans')

  await t.test('a tab says how to get push notifications', async () => {
    await alice.click('options')
    await alice.click('push-on')
    await alice.see('body', 'Add to Home Screen')
  })

  await t.test('a sound plays outside a gesture', async () => {
    await page.evaluate(() => { document.hasFocus = () => false })
    await bob.send('Are you there?')
    await page.waitForSelector('body[data-sounded]')
  })

  await t.test('closed storage is reopened, and a lasting failure is not blamed on the server', async () => {
    const [worker] = page.workers()
    assert.ok(worker)
    await worker.evaluate(() => {
      const { transaction } = IDBDatabase.prototype
      const closed = new Set()
      IDBDatabase.prototype.transaction = function (/** @type {[string]} */ ...args) {
        if (!closed.has(this.name) || 'keepsClosing' in self) this.close()
        closed.add(this.name)
        return transaction.apply(this, args)
      }
    })
    await alice.send('Reopened')
    await Promise.all([alice.row('Reopened'), bob.row('Reopened')])
    await worker.evaluate(() => Reflect.set(self, 'keepsClosing', true))
    await alice.send('Not stored')
    await alice.see('body', 'storage is not available')
    await worker.evaluate(() => Reflect.deleteProperty(self, 'keepsClosing'))
  })

  await t.test('a dead connection is reported, and the message follows', async () => {
    relay.setMode('hanging')
    await alice.send('In a tunnel')
    const sentAt = Date.now()
    await page.waitForSelector('.shell-banner.offline')
    t.diagnostic(`the banner appeared after ${Date.now() - sentAt} ms`)
    relay.setMode('up')
    await bob.row('In a tunnel')
  })
})
