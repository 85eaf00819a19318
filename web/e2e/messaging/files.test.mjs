// Rows FI1, FI3 and FS1: files in the messages page and the SDK, with Chromium and Firefox.
// SOTTO_PICTURES=docs/img writes the screenshot of the manual.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, pictures, root, Server, until } from '../lab/index.ts'
import { Device, password } from './messaging.mjs'

const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
const directory = mkdtempSync(join(tmpdir(), 'sotto-files-'))
const out = join(root, 'web/e2e/out')
const timeout = 240_000
const chunkBytes = 4 << 20
let browser
let alice
let bob // Japanese, on a phone, in the dark theme

const screenshot = ({ page }, name, to = out) => page.screenshot({ path: join(to, `${name}.png`), animations: 'disabled' })
const digest = (content) => createHash('sha256').update(content).digest('hex')
const setPolicy = (...args) => execFileSync(server.binary, ['ctl', '-data', server.data, 'messaging', 'settings', 'set', ...args])
const locateBlobs = (id) => join(server.data, 'files', id.slice(0, 2), id)

function writeRandomFile(name, size) {
  const content = randomBytes(size)
  writeFileSync(join(directory, name), content)
  return { name, path: join(directory, name), digest: digest(content) }
}

/** Fails the uploads of chunks from an index on, and returns the paths of those that pass. */
async function failChunksFrom({ page }, first) {
  const passed = []
  // The latest route takes precedence. Removing the earlier one first would let a retry slip through.
  await page.route('**/chunks/*', (route) => {
    const request = route.request()
    if (request.method() !== 'PUT') return route.continue()
    if (Number(request.url().split('/').at(-1)) >= first) return route.abort()
    passed.push(request.url().split('/files/')[1])
    return route.continue()
  })
  return passed
}

const showsPreview = ({ page }) => until('the preview', () => page.evaluate(() => document.querySelector('.msg-row:not(.pending) .msg-preview img')?.naturalWidth === 640))

before(async () => {
  for (const path of [pictures, out]) mkdirSync(path, { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau')
  bob = await Device.open(browser, server, 'Bob Ito', '/', { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' })
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('a[href="/messages"]')))
  await alice.createGroup('Spring launch', ['Bob'])
  await bob.openSpace('Spring launch')
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
  rmSync(directory, { recursive: true })
})

test('a pasted image has a preview, and a dropped document is only ever saved', { timeout }, async () => {
  await alice.composer().evaluate(async (input) => {
    const canvas = new OffscreenCanvas(1600, 900)
    const context = canvas.getContext('2d')
    Object.assign(context, { fillStyle: '#f3efe6' }).fillRect(0, 0, 1600, 900)
    Object.assign(context, { fillStyle: '#2b2b2b', font: '600 72px sans-serif' }).fillText('Sign-ups per week', 100, 140)
    for (const [i, height] of [150, 230, 210, 340, 450, 590].entries()) Object.assign(context, { fillStyle: '#2f7d6d' }).fillRect(100 + 240 * i, 820 - height, 180, height)
    const clipboardData = new DataTransfer()
    clipboardData.items.add(new File([await canvas.convertToBlob()], 'sign-ups.png', { type: 'image/png' }))
    input.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }))
  })
  await alice.sendFiles(1, 'The figures for Thursday')
  await Promise.all([alice, bob].map(showsPreview))
  await bob.attach({ name: '発表資料.pdf', mimeType: 'application/pdf', buffer: randomBytes(2_400_000) })
  await bob.sendFiles(1, 'Here are the slides.')
  await alice.see('.msg-file', '2.4 MB')
  await failChunksFrom(alice, 1)
  await alice.attach(writeRandomFile('product-tour.mp4', 3 * chunkBytes).path)
  await alice.see('.msg-tray [data-state=waiting]', '4.2 MB of 12.6 MB')
  await Promise.all([screenshot(alice, 'messaging-files', pictures), alice.audit()])
  await alice.click('cancel-upload')
  await alice.page.unrouteAll()

  const svg = '<svg xmlns="http://www.w3.org/2000/svg" onload="opener.hacked = true"/>'
  const dataTransfer = await bob.page.evaluateHandle((text) => {
    const transfer = new DataTransfer()
    transfer.items.add(new File([text], '<img src=x onerror=alert(1)> a very long name \u202egnp.svg', { type: 'image/svg+xml' }))
    return transfer
  }, svg)
  await bob.page.dispatchEvent('.msg-scroller', 'dragover', { dataTransfer })
  await bob.see('.msg-pane.dropping')
  await screenshot(bob, 'messaging-files-drop')
  await bob.page.dispatchEvent('.msg-scroller', 'drop', { dataTransfer })
  await bob.sendFiles(1)
  const card = await alice.see('.msg-file', '<img src=x onerror=alert(1)> a very long name _gnp.svg')
  assert.equal(await card.locator('img').count(), 0)
  await alice.page.evaluate(() => {
    const create = URL.createObjectURL
    URL.createObjectURL = (blob) => { window.savedType = blob.type; return create(blob) }
  })
  assert.equal(String((await alice.download('gnp.svg')).content), svg)
  assert.equal(await alice.page.evaluate(() => window.savedType), 'application/octet-stream')
  await Promise.all([screenshot(bob, 'messaging-files-phone'), bob.audit()])
})

test('an edit keeps the files', { timeout }, async () => {
  await alice.act('The figures', 'message-menu', 'edit')
  await alice.send('The figures for Friday')
  assert.equal(await (await bob.row('Friday')).locator('.msg-file').count(), 1)
})

test('an upload resumes after failed requests and after a reload, and a large download is spooled', { timeout }, async () => {
  const file = writeRandomFile('large.bin', 16 * chunkBytes + 1)
  const passed = await failChunksFrom(alice, 1)
  await alice.attach(file.path)
  await alice.see('.msg-tray [data-state=waiting]', '4.2 MB')
  await alice.send('too early')
  await alice.see('.notice', 'Wait for the uploads')
  await failChunksFrom(alice, 3)
  await alice.see('.msg-tray [data-state=waiting]', '12.6 MB')
  const remembered = await alice.page.evaluate(() => JSON.stringify(localStorage))
  assert.ok(remembered.includes('sotto.upload') && !remembered.includes(file.name))

  await alice.page.reload()
  await alice.page.unrouteAll()
  await alice.see('.msg-tray [role=alert]', 'Attach it again') // too large for a copy
  const resumed = alice.page.waitForRequest((r) => r.method() === 'PUT' && r.url().includes('/chunks/'))
  await alice.attach(file.path)
  assert.equal((await resumed).url().split('/files/')[1], `${passed[0].split('/')[0]}/chunks/3`)
  await alice.see('.msg-tray [data-state=complete]')
  await alice.page.reload() // a finished upload needs no copy
  await alice.sendFiles(1)
  assert.equal(digest((await bob.download(file.name)).content), file.digest)
  assert.ok(!await alice.page.evaluate(() => JSON.stringify(localStorage).includes('sotto.upload')))

  const countCopies = () => bob.page.evaluate(async () => (await Array.fromAsync((await (await navigator.storage.getDirectory()).getDirectoryHandle('sotto-downloads')).keys())).length)
  assert.equal(await countCopies(), 1)
  await bob.page.addInitScript(() => {
    Object.defineProperty(File.prototype, 'lastModified', { get: () => Date.now() - 3_700_000 })
  })
  await bob.page.reload()
  await until('the stale copy is removed', async () => await countCopies() === 0)
})

test('cancelling removes the stored chunks', { timeout }, async () => {
  const passed = await failChunksFrom(alice, 1)
  await alice.attach(writeRandomFile('cancelled.bin', 2 * chunkBytes).path)
  await alice.see('.msg-tray [data-state=waiting]')
  const blobs = locateBlobs(passed[0].split('/')[0])
  assert.equal(readdirSync(blobs).length, 1)
  await alice.click('cancel-upload')
  await until('the blobs are removed', () => !existsSync(blobs))
  await alice.page.unrouteAll()
})

test('a refusal and a damaged file are explained', { timeout }, async () => {
  const huge = writeRandomFile('huge.bin', 0)
  truncateSync(huge.path, 2 ** 31 + 1)
  setPolicy('uploads', 'clients=app,mobile')
  await alice.attach(huge.path, writeRandomFile('refused.txt', 100).path)
  await alice.see('.msg-tray [role=alert]', 'at most 2 GiB')
  await alice.see('.msg-tray [role=alert]', 'does not allow')
  await Promise.all([screenshot(alice, 'messaging-files-refused'), alice.audit()])
  await alice.click('cancel-upload')
  await alice.page.locator('.msg-tray li', { hasText: 'huge.bin' }).waitFor({ state: 'detached' })
  setPolicy('uploads', 'clients=browser')
  await alice.click('resume-upload')
  await alice.sendFiles(1)

  const card = await alice.see('.msg-row:not(.pending) .msg-file', 'refused.txt')
  const blobs = locateBlobs(await card.getAttribute('data-file'))
  writeFileSync(join(blobs, readdirSync(blobs)[0]), randomBytes(128))
  await alice.click('download', card)
  await alice.see('.notice', 'damaged')
})

test('the SDK exchanges files from another origin', { timeout }, async () => {
  const { page } = await browser.person('SDK', siteOrigin, { tone: 440, hue: 200 })
  const received = await page.evaluate(async ({ server, email, password }) => {
    const { connectMessaging } = await import(`${server}/sdk/v1/sotto.js`)
    const client = window.client = await connectMessaging({ server, credentials: async () => ({ email, password }) })
    const [space] = client.spaces
    await client.send(space, { text: '', files: [await space.files.upload(new File(['from the SDK'], 'sdk.txt')).finish()] })
    const { messages } = await space.history()
    return new Response(space.files.open(messages.flatMap(({ content }) => content?.files ?? []).find(({ name }) => name.endsWith('.svg')))).text()
  }, { server: server.url, email: bob.email, password })
  assert.match(received, /^<svg/)
  assert.equal(String((await alice.download('sdk.txt')).content), 'from the SDK')
})

test('Firefox shows a preview, uploads and saves a large file', { timeout }, async (t) => {
  const downloads = join(directory, 'downloads')
  mkdirSync(downloads)
  const other = await firefox({ prefs: { 'browser.download.folderList': 2, 'browser.download.dir': downloads, 'browser.download.useDownloadDir': true } })
  t.after(() => other.close())
  const device = await Device.open(other, server, 'Bob Ito', '/', { prepare: undefined, viewport: { width: 1280, height: 1400 } })
  await device.account('signIn', device.email, password)
  await device.page.goto(bob.page.url())
  await showsPreview(device)
  const file = writeRandomFile('firefox.bin', chunkBytes + 1)
  await (await device.page.$('.msg-main input[type=file]')).uploadFile(file.path)
  await device.page.waitForSelector('.msg-tray [data-state=complete]')
  await device.page.keyboard.press('Enter')
  assert.equal(digest((await alice.download(file.name)).content), file.digest)
  await device.page.click('[data-action=download]:has([title="large.bin"])')
  const want = digest(readFileSync(join(directory, 'large.bin')))
  await until('the download', () => digest(readFileSync(join(downloads, 'large.bin'))) === want)
  assert.deepEqual([alice, bob].flatMap(({ errors }) => errors), [])
})

test('signing out removes the copy of a large download', { timeout }, async () => {
  await bob.page.evaluate(async () => {
    const spool = await (await navigator.storage.getDirectory()).getDirectoryHandle('sotto-downloads', { create: true })
    await spool.getFileHandle('copy', { create: true })
  })
  await bob.page.goto(`${server.url}/account`)
  await bob.click('sign-out')
  await until('no copy', () => bob.page.evaluate(async () => {
    const spool = await (await navigator.storage.getDirectory()).getDirectoryHandle('sotto-downloads')
    return (await Array.fromAsync(spool.keys())).length === 0
  }))
})
