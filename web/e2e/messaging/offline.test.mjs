// The application opens from its encrypted cache, and the cache follows the appliance.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { pictures, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { awaitCached, awaitServiceWorker, dumpCache, listStorage, startLink, startTrustingChromium } from './offline.mjs'
import { needsTool } from '../lab/require.mjs'

const server = new Server()
const timeout = 240_000
const skip = needsTool('sqlite3')
let browser, link, alice, bob

const runCtl = (...args) => execFileSync(server.binary, ['ctl', '-data', server.data, ...args], { encoding: 'utf8' })
const runSql = (statement) => execFileSync('sqlite3', ['-cmd', '.timeout 60000', join(server.data, 'core.db'), statement])
const awaitDraft = (page, text) => until(`the draft is "${text}"`, async () => await page.inputValue('.msg-main textarea') === text)
const createFile = (name, content) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(content) })
const awaitNoRecords = (prefix) => until(`the cache has no ${prefix}`, async () => !Object.keys(await bob.page.evaluate(dumpCache)).join().includes(prefix))

async function post(...texts) {
  for (const text of texts) await alice.send(text)
  await alice.row(texts.at(-1))
}

async function reloadOffline(mode = 'down') {
  link.setMode(mode)
  await bob.page.reload()
}

before(async () => {
  ;[browser, link] = await Promise.all([startTrustingChromium(), startLink(server), server.start()])
  ;[alice, bob] = await Promise.all([Device.open(browser, server, 'Alice Moreau'), Device.open(browser, link, 'Bob Ito')])
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await alice.page.click('a[href="/messages"]')
  await alice.createGroup('Budget', ['Bob'])
  await post('Forty thousand')
  await alice.createGroup('Plans', ['Bob'])
  await post('Kickoff on Monday', 'Wrong room')
  await alice.act('Kickoff', 'reply')
  await alice.send('At ten', '.msg-panel')
  await alice.click('close-panel')
  await bob.page.click('a[href="/messages"]')
  await awaitCached(bob, ['Forty thousand', 'At ten', 'Alice Moreau', 'Plans'])
  await awaitServiceWorker(bob)
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a network that hangs delays neither a space that was never opened nor a reload for long', { timeout }, async () => {
  link.setMode('hanging')
  await bob.openSpace('Budget')
  await bob.row('Forty thousand')
  await reloadOffline('hanging')
  await bob.row(/Alice Moreau.*Forty thousand/)
  await bob.see('.shell-banner', 'Offline')
})

// Row C17.
test('the application opens offline, queues a message and catches up', { timeout }, async () => {
  await reloadOffline()
  await bob.openSpace('Plans')
  await bob.shows(['Kickoff on Monday', 'Wrong room'])
  await bob.act('Kickoff', 'reply')
  await bob.row('At ten', '.msg-panel')
  await bob.click('close-panel')
  await bob.send('From the train')
  await bob.see('.msg-row.pending', 'From the train')
  await bob.page.goto(`${bob.page.url()}?lang=ja`)
  await bob.page.setViewportSize({ width: 390, height: 760 })
  await bob.page.emulateMedia({ colorScheme: 'dark' })
  await bob.see('.shell-banner', 'Offline') // the browser has no copy of a language that it has never shown
  await bob.audit()
  await bob.page.screenshot({ path: join(pictures, 'offline-phone.png') })
  await bob.page.setViewportSize({ width: 1280, height: 800 })
  await bob.page.emulateMedia({ colorScheme: 'light' })
  await bob.page.goto(link.url)
  await bob.see('.shell-banner', 'Offline')
  await bob.audit()
  await bob.page.screenshot({ path: join(pictures, 'offline-home.png') })
  await bob.page.click('a[href="/messages"]')
  await bob.openSpace('Plans')
  await bob.see('.msg-row.pending', 'From the train')

  await alice.act('Wrong room', 'message-menu', 'delete', 'confirm')
  await alice.page.locator('dialog[open]').waitFor({ state: 'detached' })
  await post('Bring the slides')
  link.setMode('up')
  await alice.row('From the train')
  await bob.row('Bring the slides')
  await bob.row('deleted')
  await bob.page.locator('.shell-banner').waitFor({ state: 'detached' })
  await awaitCached(bob, ['Bring the slides', 'From the train'], ['Wrong room'])
})

test('a draft survives a reload with its mention, and is the same in every tab', { timeout }, async () => {
  await bob.composer().pressSequentially('Thanks @Ali')
  await (await bob.see('[role=option]', 'Alice')).click()
  await awaitCached(bob, ['Thanks @Alice Moreau'])
  await bob.page.reload()
  await awaitDraft(bob.page, 'Thanks @Alice Moreau ')
  const tab = await bob.page.context().newPage()
  await tab.goto(bob.page.url())
  await awaitDraft(tab, 'Thanks @Alice Moreau ')
  await tab.press('.msg-main textarea', 'Enter')
  await alice.see('.msg-row .msg-mention', 'Alice Moreau')
  await awaitDraft(bob.page, '')
  await alice.act('Bring the slides', 'message-menu', 'delete', 'confirm')
  await awaitCached(bob, ['Thanks <@'], ['Bring the slides', 'Thanks @Alice'])
  await tab.close()
})

test('what was read offline stays read after a reload, and reaches the appliance', { timeout }, async () => {
  await bob.openSpace('Budget')
  await post('Read in the tunnel')
  await awaitCached(bob, ['Read in the tunnel', '"count":1'])
  await reloadOffline()
  await bob.see('.msg-space.unread', 'Plans')
  await bob.openSpace('Plans')
  await awaitCached(bob, ['"latest"'])
  await bob.openSpace('Budget')
  await bob.page.reload()
  await bob.see('.msg-space:not(.unread)', 'Plans')
  assert.equal(await alice.page.textContent('.msg-receipts'), '')
  link.setMode('up')
  await alice.see('.msg-receipts', 'Bob')
  await awaitNoRecords('marks/')
  await bob.openSpace('Plans')
})

test('the files of a draft survive a reload, uploaded or not, and two tabs upload them once', { timeout }, async () => {
  const chunks = []
  bob.page.context().on('response', (response) => response.url().includes('/chunks/') && response.ok() && chunks.push(response.url()))
  await bob.attach(createFile('agenda.txt', 'Uploaded at once'))
  await bob.see('.msg-tray [data-state=complete]')
  link.setMode('down')
  await bob.attach(createFile('議事録.txt', 'Attached offline'), createFile('wrong.txt', 'A mistake'))
  await awaitCached(bob, ['議事録.txt', 'Attached offline', 'A mistake'])
  await bob.page.reload()
  await bob.see('.msg-tray [data-state=complete]', 'agenda')
  await bob.see('.msg-tray [data-state=waiting]', '議事録')
  await bob.audit()
  await bob.page.screenshot({ path: join(pictures, 'offline-files.png') })
  const tab = await bob.page.context().newPage()
  await tab.goto(bob.page.url())
  await tab.click('.msg-tray li:has-text("wrong") [data-action=cancel-upload]')
  await bob.page.locator('.msg-tray li', { hasText: 'wrong' }).waitFor({ state: 'detached' })
  link.setMode('up')
  await tab.locator('.msg-tray [data-state=complete]').nth(1).waitFor()
  await tab.press('.msg-main textarea', 'Enter')
  assert.equal(String((await alice.download('agenda.txt')).content), 'Uploaded at once')
  assert.equal(String((await alice.download('議事録.txt')).content), 'Attached offline')
  assert.equal(chunks.length, 2)
  await bob.page.locator('.msg-tray').waitFor({ state: 'detached' })
  await awaitNoRecords('draftfile/')
  await tab.close()
})

test('a record of over 64 KiB is read, and does not block the outbox', { timeout }, async () => {
  const content = randomBytes(150_000)
  link.setMode('down')
  await bob.attach(createFile('photo.raw', content))
  await awaitCached(bob, ['photo.raw'])
  await until('the cache has the copy', async () => Object.keys(await bob.page.evaluate(dumpCache)).join().includes('/copy/'))
  await bob.page.reload()
  link.setMode('up')
  await bob.sendFiles(1, 'The venue')
  assert.ok((await alice.download('photo.raw')).content.equals(content))
})

test('an edit outlasts another conversation, and stays in the field while offline', { timeout }, async () => {
  await bob.row('The venue')
  await bob.composer().press('ArrowUp')
  await bob.composer().fill('The new venue')
  await bob.openSpace('Budget')
  await bob.click('new-conversation')
  await bob.click('new-group', bob.page.locator('.menu'))
  await bob.page.goBack()
  await bob.page.locator('dialog[open]').waitFor({ state: 'detached' })
  await awaitDraft(bob.page, 'The new venue')
  link.setMode('down')
  await bob.see('.shell-banner', 'Offline')
  await bob.composer().press('Enter')
  assert.equal(await bob.composer().inputValue(), 'The new venue')
  await bob.see('.notice.warn')
  link.setMode('up')
  await bob.composer().press('Enter')
  await alice.row('The new venue')
  await awaitDraft(bob.page, '')
})

// Row DV8.
test('nothing is stored as plaintext', { timeout }, async () => {
  await bob.composer().fill('Unfinished thought')
  await bob.attach(createFile('Unfinished.txt', 'Unfinished file'))
  await awaitCached(bob, ['Unfinished thought', 'Unfinished file'])
  const stored = await bob.page.evaluate(async () => {
    const settle = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
    const database = await settle(indexedDB.open('sotto-cache'))
    const records = await settle(database.transaction('records').objectStore('records').getAll())
    database.close()
    return JSON.stringify([records, { ...localStorage }], (_, value) => (value instanceof ArrayBuffer ? new TextDecoder().decode(value) : value))
  })
  assert.ok(stored.length > 2000)
  assert.doesNotMatch(stored, /Unfinished|Kickoff|Plans|Alice/)
})

test('messages that a restored appliance has lost go, although it has reused their versions', { timeout, skip }, async () => {
  const backup = join(server.data, 'earlier.db')
  runSql(`.backup ${backup}`)
  await post('Lost with the disk')
  await awaitCached(bob, ['Lost with the disk'])
  await reloadOffline()
  await bob.row('Lost with the disk')
  await server.kill()
  runSql(`.restore ${backup}`)
  await server.start()
  await alice.page.getByText('Lost with the disk').first().waitFor({ state: 'detached' })
  await post('After the restore')
  link.setMode('up')
  await bob.row('After the restore')
  assert.equal(await bob.page.getByText('Lost with the disk').count(), 0)
  await awaitCached(bob, ['After the restore'], ['Lost with the disk'])
})

test('a removal erases the space and its draft', { timeout }, async () => {
  await reloadOffline()
  await alice.click('details')
  await alice.click('member-menu', await alice.see('.msg-members li', 'Bob'))
  for (const action of ['remove', 'confirm']) await alice.click(action)
  await alice.see('.msg-notice', 'removed')
  link.setMode('up')
  await bob.see('.msg-placeholder')
  await awaitCached(bob, ['Budget'], ['Plans', 'Kickoff', 'Unfinished'])
})

test('expired messages leave the cache', { timeout, skip }, async () => {
  runSql(`UPDATE msg_message SET created = created - ${40 * 24 * 3600 * 1e6}`)
  await alice.openSpace('Budget')
  await post('Fifty thousand')
  await awaitCached(bob, ['Forty thousand', 'Fifty thousand'])
  runCtl('messaging', 'settings', 'set', 'retention', 'days=30', '--yes')
  runCtl('messaging', 'expire')
  await awaitCached(bob, ['Fifty thousand'], ['Forty thousand'])
  await bob.page.reload()
  await awaitCached(bob, ['"retentionDays":30'])
})

test('a restricted device keeps only its drafts', { timeout }, async () => {
  await bob.openSpace('Budget')
  await bob.composer().fill('Too much')
  runCtl('devices', 'policy', '--unmanaged', 'restrict')
  await bob.account('rename', bob.name) // refreshes the tokens, which carry the policy
  await awaitCached(bob, ['Too much'], ['Fifty thousand', 'Budget', 'Alice'])
  await bob.page.reload()
  await bob.row('Fifty thousand')
  await awaitDraft(bob.page, 'Too much')
})

// Row DV9.
test('signing out and a wipe erase the cache and the service worker', { timeout }, async () => {
  assert.deepEqual([alice.errors, bob.errors], [[], []])
  for (const device of [alice, bob]) assert.match((await listStorage(device)).join(), /^\/,sotto,sotto-cache,sotto-client-\w+$/)
  for (const action of ['account-menu', 'account', 'sign-out']) await alice.click(action)
  runCtl('devices', 'wipe', bob.email)
  await bob.page.reload()
  for (const device of [alice, bob]) await until(`${device.name} has only the vault`, async () => (await listStorage(device)).join() === 'sotto')
})
