// Row C17: read state per thread, mentions and presence, with the browser's own focus and visibility.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium as playwright } from 'playwright-core'
import { chromium, root, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'

const server = new Server()
const timeout = 120_000
const out = join(root, 'web/e2e/out')
let browser
let alice
let mio // without Playwright's emulation, so that the page can be hidden
let phone // Mio's second device: Japanese, dark
let presence // the last presence command of `mio`

const expectNone = ({ page }, selector) => page.locator(selector).first().waitFor({ state: 'detached' })
const visit = ({ page }, path) => page.click(`.shell-nav a[href="${path}"]`)

async function inspect(device, name) {
  await device.audit()
  await device.page.screenshot({ path: join(out, `unread-${name}.png`), animations: 'disabled' })
}

/** Brings another tab to the front, and returns a function that closes it. */
async function coverPage({ page }, hidden) {
  const [tab] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => void open('about:blank'))])
  await until('the page loses the focus', () => page.evaluate((expected) => !document.hasFocus() && document.hidden === expected, hidden))
  return () => tab.close().then(() => page.bringToFront())
}

/** Connects Playwright without its emulation of the focus, which keeps every page visible and has no option. */
async function connectWithRealFocus(port) {
  const socket = new WebSocket((await (await fetch(`http://127.0.0.1:${port}/json/version`)).json()).webSocketDebuggerUrl)
  await once(socket, 'open')
  const transport = {
    send: (message) => socket.send(JSON.stringify(message.method === 'Emulation.setFocusEmulationEnabled' ? { ...message, params: { enabled: false } } : message)),
    close: () => socket.close(),
  }
  socket.onmessage = ({ data }) => transport.onmessage?.(JSON.parse(data))
  socket.onclose = () => transport.onclose?.()
  return playwright.connectOverCDP(transport, { noDefaults: true })
}

before(async () => {
  mkdirSync(out, { recursive: true })
  const listener = createServer().listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = listener.address()
  await once(listener.close(), 'close')
  ;[browser] = await Promise.all([chromium({ devices: 1, more: ['--ignore-certificate-errors', `--remote-debugging-port=${port}`] }), server.start()])
  const [context] = (await connectWithRealFocus(port)).contexts()
  await context.grantPermissions(['notifications'])
  const person = async (_name, url, { prepare }) => {
    const page = await context.newPage()
    prepare(page)
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => { if (payload.includes('"presence"')) presence = JSON.parse(payload) }))
    await page.setViewportSize({ width: 1280, height: 800 })
    await page.goto(url)
    return { page }
  }
  mio = await Device.open({ person }, server, 'Mio')
  alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  await mio.signUp(await alice.invite(mio.email), '田中 美緒')
  phone = await Device.open(browser, server, 'Mio', '/messages', { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' })
  await phone.signIn()
  await Promise.all([alice, mio].map((device) => visit(device, '/messages')))
  await alice.createGroup('Launch', ['田中'])
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

// Row C17.
test('a typed mention in a thread stays marked on every device until it is read', { timeout }, async () => {
  await alice.send('Release notes for Thursday')
  await alice.act('Release notes', 'reply')
  await alice.send('＠田中美緒さん、確認をお願いします。', '.msg-panel')
  await mio.openSpace('Launch')
  await mio.see('.msg-replies .mention')
  await alice.see('.msg-receipts', '田中')
  await mio.send('Good morning')
  await alice.row('Good morning')
  await Promise.all([mio, phone].map(({ page }) => page.reload()))
  await Promise.all([mio, phone].map((device) => device.see('.msg-space .mention')))
  await mio.see('.msg-replies .mention')
  await inspect(mio, 'space')

  for (const [device, name] of [[mio, 'activity'], [phone, 'activity-phone']]) {
    await device.see('.shell-nav a[href="/activity"] .shell-badge', '1')
    await visit(device, '/activity')
    await device.see('[data-section=threads] a', 'Release notes')
    await inspect(device, name)
  }
  await (await phone.see('[data-section=mentions] a', '@田中 美緒さん')).click()
  await phone.see('.msg-panel .msg-row.mentioned')
  await expectNone(mio, '.activity-entry, .shell-badge')
})

// Row C17.
test('a message that is marked as unread stays so, also where it is open', { timeout }, async () => {
  await visit(mio, '/messages')
  await mio.openSpace('Launch')
  await mio.click('open-thread')
  const reply = await mio.row('確認', '.msg-panel')
  await reply.hover()
  await mio.click('message-menu', reply)
  await mio.click('mark-unread')
  await phone.see('[data-action=first-unread] .mention')
  await alice.send('By noon, please', '.msg-panel')
  await phone.row('By noon', '.msg-panel')
  await inspect(phone, 'marked-phone')
  await phone.page.goto(`${server.url}/activity`)
  await phone.see('[data-section=threads] .msg-badge', '2')
  await mio.click('close-panel')
  await mio.click('mark-all-read')
  await expectNone(phone, '.activity-entry')
  await alice.click('close-panel')
})

// Row C17.
test('a visible window without the focus reads nothing', { timeout }, async () => {
  const devtools = await alice.page.context().newCDPSession(alice.page)
  for (const enabled of [true, false]) await devtools.send('Emulation.setFocusEmulationEnabled', { enabled })
  const uncover = await coverPage(alice, false)
  for (const text of ['Are you there?', 'Hello?']) {
    await mio.send(text)
    await alice.row(text)
  }
  await alice.see('.msg-space .count', '2')
  assert.equal(await mio.page.locator('.msg-receipts', { hasText: 'Alice' }).count(), 0)
  await uncover()
  await mio.see('.msg-receipts', 'Seen by Alice')
  await expectNone(alice, '.msg-space .count')
})

// Row C17.
test('groups are mentioned outside code and addresses, and skipped messages stay unread', { timeout }, async () => {
  await visit(mio, '/activity')
  await alice.composer().pressSequentially('@he')
  await (await alice.see('.msg-composer [role=option]', 'who are active')).click()
  await alice.page.keyboard.press('Enter')
  await alice.row('@here')
  const filler = `Log\n${'line\n'.repeat(60)}`
  for (const text of ['Write to team@all.example about `@channel`', '@channel Freeze at noon', filler, 'Ship it @all']) await alice.send(text)
  const expectMentions = (texts) => until('the mentions are listed', async () => {
    assert.deepEqual(await phone.page.locator('[data-section=mentions] .activity-text').allTextContents(), texts)
    return true
  })
  await expectMentions(['Ship it @all', '@channel Freeze at noon', '@here'])
  await (await mio.see('.activity-entry', 'Ship it')).click()
  await mio.see('.msg-row.mentioned', 'Ship it')
  await expectMentions(['@channel Freeze at noon', '@here'])
  await phone.click('mark-read')
  await mio.see('.shell-nav a[href="/activity"] .shell-badge', '1')
  await mio.see('.msg-space .count', '5')
  await mio.click('first-unread')
  await expectMentions([])
})

// Row C17.
test('do not disturb holds on all devices and offline, and a hidden tab is not away', { timeout }, async () => {
  await alice.page.fill('#msg-search', 'mio')
  await (await alice.see('.msg-spaces .msg-person', '田中')).click()
  await alice.see('.msg-who', 'Active')
  await phone.click('account-menu')
  await phone.click('set-status')
  await phone.page.fill('#status-text', '<b>資料作成中</b>')
  await phone.page.selectOption('#status-period', 'custom')
  await phone.page.fill('#status-end', '2020-01-01T09:00')
  await phone.see('[data-action=confirm]:disabled')
  await inspect(phone, 'status-phone')
  await phone.page.selectOption('#status-period', 'hour')
  await phone.click('confirm')
  await mio.see('.shell-user [data-presence=silenced]')
  await Promise.all([mio, phone].map(({ page }) => page.goto('about:blank')))
  await alice.page.reload()
  await alice.see('.msg-who', 'Do not disturb · <b>資料作成中</b>')

  const listNotified = () => mio.page.evaluate(async () => {
    const shown = await Promise.all((await navigator.serviceWorker.getRegistrations()).map((registration) => registration.getNotifications()))
    return shown.flat().map(({ tag }) => tag)
  })
  await mio.page.goto(`${server.url}/activity`)
  await mio.see('.shell-user [data-presence=silenced]')
  const direct = alice.page.url().slice(-36)
  await alice.send('@田中 美緒 silenced')
  await mio.see('.activity-entry', 'silenced')
  await mio.click('account-menu')
  await inspect(mio, 'menu')
  assert.ok(!(await listNotified()).includes(direct))
  await mio.click('end-silence')
  await alice.see('.msg-who', 'Active · <b>')

  const uncover = await coverPage(mio, true)
  await until('the hidden page stops suppressing Web Push', () => presence.state === 'away')
  await alice.page.reload()
  await alice.see('.msg-who', 'Active · <b>')
  await alice.send('Notified')
  await until('the notification', async () => (await listNotified()).includes(direct))
  await uncover()
})

// Row C17.
test('a member in a meeting is shown so', { timeout }, async () => {
  await visit(mio, '/messages')
  await mio.openSpace('Alice Moreau')
  await visit(alice, '/')
  await alice.click('new')
  await alice.click('join')
  await mio.see('.msg-who', 'In a meeting')
  await alice.click('leave')
  await mio.see('.msg-who', 'Active')
})

test('an edit that adds a mention warns its author, and a deleted message does not count', { timeout }, async () => {
  await Promise.all([mio.page.goto('about:blank'), ...[alice, phone].map(({ page }) => page.goto(`${server.url}/messages`))])
  await alice.createGroup('Agenda', ['田中'])
  await alice.send('First draft')
  await alice.act('First draft', 'message-menu', 'edit')
  await alice.composer().fill('First draft for @田中 美緒, please check')
  await alice.page.keyboard.press('Enter')
  await alice.page.getByText('People you mention in an edit are not notified').first().waitFor()
  const space = '.msg-space:has-text("Agenda")'
  await phone.see(`${space} .mention`)
  const count = Number(await (await phone.see(`${space} .count`)).innerText().then((text) => /\d+/.exec(text)[0]))
  await alice.send('Wrong space')
  await phone.see(`${space} .count`, String(count + 1))
  await alice.act('Wrong space', 'message-menu', 'delete', 'confirm')
  await phone.see(`${space} .count`, String(count))
  await phone.page.reload()
  await phone.see(`${space} .count`, String(count))
})
