// Row C17: the features of the messages page and of the SDK's messaging client, with Chromium, Firefox and the Go client.
// SOTTO_PICTURES=docs/img writes the screenshots of the manual.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, pictures, root, Server, until } from '../lab/index.ts'
import { Device, password } from './messaging.mjs'

const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
const timeout = 240_000
const launch = 'Spring launch'
let browser
let alice
let bob
let mio // Japanese, on a phone, in the dark theme

const screenshot = ({ page }, name, directory = join(root, 'web/e2e/out')) => page.screenshot({ path: join(directory, `${name}.png`), animations: 'disabled' })

before(async () => {
  for (const directory of [pictures, join(root, 'web/e2e/out')]) mkdirSync(directory, { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  ;[alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name)))
  mio = await Device.open(browser, server, 'Mio', '/', { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' })
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await mio.signUp(await alice.invite(mio.email), '田中 美緒')
  await Promise.all([alice, bob, mio].map(({ page }) => page.click('a[href="/messages"]')))
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

// Row C17.
test('a direct space opens from the directory, with presence, typing and read state', { timeout }, async () => {
  await alice.page.fill('#msg-search', 'bob')
  await alice.see('.msg-spaces .msg-person', 'Bob Ito')
  await alice.page.keyboard.press('Enter')
  await alice.see('.msg-who', 'Active · bob@example.org')
  await alice.send('Do you have a minute?')
  await until('the title counts the conversation', async () => (await bob.page.title()).startsWith('(1)'))
  await bob.openSpace('Alice Moreau')
  await alice.see('.msg-receipts', 'Seen by Bob Ito')
  await bob.composer().pressSequentially('Sure')
  await alice.see('.msg-typing', 'Bob Ito is typing')
  await bob.page.keyboard.press('Enter')
  await alice.shows(['Do you have a minute?', 'Sure'])
  await alice.audit()
})

// Row C17.
test('mentions complete and badge, and the Enter of an input method sends nothing', { timeout }, async () => {
  await alice.createGroup(launch, ['Bob', '田中'], { moderated: true })
  await alice.send('The plan for **Thursday**:\n1. Freeze `release/2.4` at noon\n2. Publish the notes at https://example.org/notes')
  await alice.composer().pressSequentially('@mi')
  await alice.see('.msg-composer [role=option]', '田中 美緒')
  await alice.audit()
  await alice.page.keyboard.press('Enter')
  await alice.page.keyboard.type('could you review the Japanese text?')
  await alice.page.keyboard.press('Enter')
  await mio.see('.msg-badge.mention', '@')
  await mio.audit()
  await screenshot(mio, 'messaging-list')
  await mio.openSpace(launch)
  await mio.see('.msg-row.mentioned .msg-mention.me', '@田中 美緒')

  await mio.composer().focus()
  const input = await mio.page.context().newCDPSession(mio.page)
  await input.send('Input.imeSetComposition', { text: 'かくにん', selectionStart: 4, selectionEnd: 4 })
  await input.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 })
  await input.send('Input.insertText', { text: '確認しました。' })
  await mio.page.keyboard.insertText('今日中に修正案を送ります。')
  assert.equal(await mio.composer().inputValue(), '確認しました。今日中に修正案を送ります。')
  await mio.page.keyboard.press('Enter')
  await alice.row('確認しました。今日中に')
})

// Row C17.
test('reactions, threads, edits and deletion reach the other members', { timeout }, async () => {
  await bob.openSpace(launch)
  await bob.act('The plan', 'react', 'emoji-👍')
  await (await mio.see('.msg-chip', '👍 1')).click()
  await alice.act('確認しました', 'react', 'emoji-🙏')
  await alice.see('.msg-chip', '👍 2')

  await bob.send('Staging is redy.')
  await bob.row('redy')
  await bob.page.keyboard.press('ArrowUp')
  await bob.send('Staging is ready.')
  await alice.row('Staging is ready.(edited)')

  await bob.act('The plan', 'reply')
  await bob.send('Noon works. The last fix is in review.', '.msg-panel')
  await alice.click('unread-threads')
  await alice.row('Noon works', '.msg-panel')
  await alice.send('Great, I will tag the build once it lands.', '.msg-panel')
  await bob.see('.msg-replies', '2 replies')
  await mio.page.reload()
  await mio.see('.msg-replies', '2 件の返信')

  await alice.openSpace('Bob Ito')
  await alice.send('Thanks for the quick fix!')
  await alice.openSpace(launch)
  await bob.click('close-panel')
  await bob.click('start-meeting')
  for (const device of [alice, mio]) await device.click('decline-call')
  await bob.click('leave')
  await bob.click('open-thread')
  await bob.row('Great, I will', '.msg-panel')
  await bob.see('.msg-receipts', '田中')
  await mio.see('[data-call=declined]')
  await Promise.all([bob.audit(), mio.audit()])
  await Promise.all([screenshot(bob, 'messaging', pictures), screenshot(mio, 'messaging-phone', pictures)])
  await bob.page.keyboard.press('Escape')

  await bob.send('Wrong space')
  await alice.act('Wrong space', 'message-menu', 'delete', 'confirm') // as the moderator
  await bob.row('This message was deleted.')
})

test('the keyboard reaches a message and its actions', { timeout }, async () => {
  await alice.page.locator('.msg-main .msg-scroller').focus()
  for (const key of ['ArrowUp', 'ArrowUp', 'ArrowUp', 'Tab', 'Enter']) await alice.page.keyboard.press(key)
  await alice.see('.emoji-search input:focus')
  await alice.page.keyboard.press('Enter')
  await (await bob.row('Staging is ready')).locator('.msg-chip').waitFor()
})

test('on a touch screen, a tap shows the actions and Enter starts a new line', { timeout }, async (t) => {
  const touch = await mio.page.context().newCDPSession(mio.page)
  t.after(() => touch.detach())
  await touch.send('Emulation.setTouchEmulationEnabled', { enabled: true })
  const { x, y, width } = await (await mio.row('確認しました')).boundingBox()
  await touch.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + width - 20, y: y + 10 }] })
  await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
  await mio.see('.msg-row:focus .msg-toolbar')
  await screenshot(mio, 'messaging-touch')
  await mio.send('一行目')
  await mio.page.keyboard.insertText('二行目')
  await mio.click('send')
  assert.equal(await (await alice.row('一行目')).locator('.msg-text').innerHTML(), '<p>一行目<br>二行目</p>')
  await mio.click('details')
  await mio.page.locator('[data-action=close-panel]').blur()
  await mio.page.keyboard.press('Escape') // outside the panel it is a close request, like Android's Back
  await mio.page.locator('.msg-panel').waitFor({ state: 'detached' })
})

test('the notification setting selects the messages that notify, without their text', { timeout }, async (t) => {
  t.after(() => alice.page.evaluate(() => delete document.hasFocus)) // a window without the focus marks nothing as read
  await alice.page.evaluate(() => {
    window.notified = []
    window.Notification = class {
      static permission = 'granted'
      constructor(...args) { window.notified.push(args) }
    }
    document.hasFocus = () => false
  })
  await alice.click('details')
  await Promise.all([alice.page.waitForResponse((r) => r.request().postData()?.includes('notify')), alice.page.check('[name=notify][value=mentions]')])
  await bob.send('For everyone')
  await bob.composer().pressSequentially('@al')
  await bob.page.keyboard.press('Tab')
  await bob.page.keyboard.press('Enter')
  await alice.see('.msg-row.mentioned')
  assert.deepEqual(await alice.page.evaluate(() => window.notified), [['New message from Bob Ito', { tag: alice.page.url().slice(-36) }]])
  await alice.click('close-panel')
})

test('a space with an external member is marked, and a message beyond the limit stays in the field', { timeout }, async () => {
  await bob.page.route('**/spaces?*', async (route) => {
    const page = await (await route.fetch()).json()
    await route.fulfill({ json: { ...page, spaces: page.spaces.map((space) => ({ ...space, external: space.kind === 'group' })) } })
  })
  await bob.page.reload()
  await bob.see('.msg-space .msg-tag', 'External')
  await bob.see('.msg-banner', 'outside your organization')
  await bob.send('x'.repeat(70_000))
  await bob.see('.notice', 'exceeds the size limit')
  assert.equal((await bob.composer().inputValue()).length, 70_000)
  await bob.audit()
  await screenshot(bob, 'messaging-external')
  await bob.page.unrouteAll()
})

test('a modified message is shown as unreadable, and hides no other', { timeout }, async () => {
  // The offline cache would show its own copy, which is intact.
  const address = bob.page.url()
  await bob.page.goto(new URL('/healthz', address).href)
  await bob.page.evaluate(() => new Promise((resolve) => { indexedDB.deleteDatabase('sotto-cache').onsuccess = () => resolve(null) }))
  await bob.page.route(/\/(messages\?thread=0|history\?)/, async (route) => {
    const page = await (await route.fetch()).json()
    if (page.messages.length > 1) page.messages[0].sender = page.messages[1].sender
    await route.fulfill({ json: page })
  })
  await bob.page.goto(address)
  await bob.openSpace('Alice Moreau')
  await bob.shows(['This message cannot be decrypted. It may have been altered.', 'Sure', 'Thanks for the quick fix!'])
  await bob.page.unrouteAll()
})

test('the outbox is encrypted in the version 1 database, survives a reload, and sends once in order', { timeout }, async () => {
  const texts = ['queued one', 'queued two', 'queued three']
  // The first message is stored, but no response arrives.
  await bob.page.route('**/spaces/*/messages', (route) => route.fetch().finally(() => route.abort()).catch(() => {}))
  for (const text of texts) await bob.send(text)
  await bob.see('.msg-row.pending', texts[2])
  await bob.row(texts[0])
  const readVault = () => bob.page.evaluate(async () => {
    const settle = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
    const database = await settle(indexedDB.open('sotto'))
    const record = await settle(database.transaction('account').objectStore('account').get('outbox'))
    return record && { version: database.version, extractable: record.key.extractable, readable: (JSON.stringify(record) + new TextDecoder().decode(record.data)).includes('queued') }
  })
  assert.deepEqual(await readVault(), { version: 1, extractable: false, readable: false })
  await bob.page.reload()
  await bob.see('.msg-row.pending', texts[2])
  await screenshot(bob, 'messaging-outbox')
  const tab = await bob.page.context().newPage() // a second tab sends the same outbox
  await Promise.all([tab.goto(bob.page.url()), bob.page.unrouteAll({ behavior: 'ignoreErrors' })])
  await alice.openSpace('Bob Ito')
  await alice.shows(['Do you have a minute?', 'Sure', 'Thanks for the quick fix!', ...texts])
  await until('the outbox is empty', async () => !(await readVault()))
  await tab.close()
})

test('messages written while the appliance is down arrive after its restart', { timeout }, async () => {
  await server.kill()
  await bob.send('during the outage')
  await bob.see('.shell-banner', 'Offline')
  await server.start()
  await alice.row('during the outage')
})

test('a moderator renames the space and changes its members', { timeout }, async () => {
  await Promise.all([alice, bob].map(async (device) => { await device.openSpace(launch); await device.click('details') }))
  await bob.see('.msg-members li', 'Moderator')
  assert.equal(await bob.page.isVisible('[data-action=add-members]'), false)
  await bob.page.check('[name=notify][value=none]')
  await bob.see('.msg-space .msg-muted')
  await alice.page.fill('#msg-rename', 'Summer launch')
  await alice.click('rename')
  await mio.see('.msg-who h2', 'Summer launch')
  await alice.audit()
  await screenshot(alice, 'messaging-details')

  await mio.page.context().setOffline(true)
  await mio.send('届かないメッセージ')
  await alice.click('member-menu', await alice.see('.msg-members li', '田中'))
  for (const action of ['remove', 'confirm']) await alice.click(action)
  await bob.see('.msg-notice', 'Alice Moreau removed 田中 美緒')
  await mio.page.context().setOffline(false)
  await mio.see('.msg-unsent .msg-row', '届かないメッセージ')
  await mio.click('discard')
  await bob.send('Under the new key')
  await alice.click('add-members')
  await alice.pickPerson('mio', '田中')
  await alice.audit()
  await screenshot(alice, 'messaging-dialog')
  await alice.click('confirm')
  await mio.row('Under the new key')

  for (const action of ['leave-space', 'confirm']) await alice.click(action)
  await bob.see('[data-action=add-members]') // the longest-standing member is now the moderator
  await alice.page.locator('.msg-space', { hasText: 'Summer launch' }).waitFor({ state: 'detached' })
})

test('the SDK converses from another origin, and the page scrolls back through its messages', { timeout }, async () => {
  const { page } = await browser.person('SDK', siteOrigin, { tone: 440, hue: 200 })
  const identityFingerprint = await alice.page.evaluate(() => window.sotto.account.state.fingerprint)
  const connect = (options) => page.evaluate(async ({ server, email, password, identityFingerprint }) => {
    const { connectMessaging } = await import(`${server}/sdk/v1/sotto.js`)
    window.client = await connectMessaging({ server, identityFingerprint, credentials: async () => ({ email, password }) })
  }, { server: server.url, email: mio.email, password, identityFingerprint, ...options })
  await assert.rejects(connect({ identityFingerprint: 'AAAA' }), /expected fingerprint/)
  await connect()
  await page.reload()
  await connect({ password: 'not asked for again' })
  await page.evaluate(async () => {
    const [{ account }] = await window.client.directory.find('alice')
    const space = await window.client.openDirect(account)
    window.answer = new Promise((resolve) => window.client.on('message', (_, message) => message.sender === account && resolve(message.content.text)))
    for (let i = 1; i <= 70; i++) await window.client.send(space, { text: `line ${i}` })
  })
  await alice.see('.msg-badge', '70')
  await alice.openSpace('田中 美緒')
  await (await alice.row('line 1')).hover()
  assert.equal(await alice.page.locator('[data-action=first-unread]').count(), 0)
  await until('scrolling reads all messages', async () => {
    await alice.page.mouse.wheel(0, 300)
    // Steps within one frame would skip messages, which then stay unread.
    await alice.page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))))
    return await alice.page.locator('.msg-space[aria-current=page] .count').count() === 0
  })
  await alice.row('line 70')
  let lines = [] // only the rows near the screen are in the DOM
  await until('scrolling back shows all messages in order', async () => {
    const rendered = await alice.page.locator('.msg-main .msg-row .msg-body').allTextContents()
    lines = [...rendered.filter((line) => !lines.includes(line)), ...lines]
    await alice.page.mouse.wheel(0, -300)
    assert.deepEqual(lines, Array.from({ length: 70 }, (_, i) => `line ${i + 1}`))
    return true
  })
  await alice.send('From the page')
  assert.equal(await page.evaluate(() => window.answer), 'From the page')
})

test('the Go client and a browser converse', { timeout }, async (t) => {
  const binary = join(server.data, 'messagingpeer')
  execFileSync('go', ['build', '-o', binary, './web/e2e/testdata/messagingpeer'], { cwd: root })
  const peer = spawn(binary, [server.url, 'gopher@example.org', password, await alice.invite('gopher@example.org')], {
    env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem') }, stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.after(() => peer.kill())
  await once(peer.stdout, 'data')
  await alice.createGroup('相互運用', ['Gopher'])
  await alice.send('こんにちは')
  await alice.shows(['こんにちは', '@Alice Moreau wrote こんにちは in 相互運用'])
  await alice.see('.msg-chip', '👀 1')
})

test('Firefox reads the history and writes', { timeout }, async (t) => {
  const other = await firefox()
  t.after(() => other.close())
  const device = await Device.open(other, server, 'Bob Ito', '/', { prepare: undefined })
  await device.account('signIn', device.email, password)
  await device.page.goto(bob.page.url())
  await until('the history', () => device.page.evaluate(() => document.querySelector('.msg-content')?.textContent.includes('Under the new key')))
  await device.page.type('.msg-main textarea', 'From Firefox')
  await device.page.keyboard.press('Enter')
  await bob.row('From Firefox')
})

// Row DV9.
test('signing out erases the outbox and closes the page', { timeout }, async () => {
  await bob.page.route('**/spaces/*/messages', (route) => route.abort())
  await bob.send('never sent')
  await bob.see('.msg-row.pending', 'never sent')
  await bob.account('signOut')
  await bob.page.waitForURL(/\/sign-in/)
  assert.deepEqual(await bob.page.evaluate(async () => {
    const settle = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
    return settle((await settle(indexedDB.open('sotto'))).transaction('account').objectStore('account').getAllKeys())
  }), ['encrypted retiredKeys', 'trust'])
  assert.deepEqual([alice, bob, mio].flatMap((device) => device.errors), [])
})
