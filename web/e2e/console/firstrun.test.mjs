// @ts-check
// A newcomer's first minutes: the binary without configuration, what it prints, and the visible controls.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsolePage, administrator } from './console.mjs'
import { binary, chromium, pictures, spawnWatched, until } from '../lab/index.ts'
import { play } from '../recording/library.mjs'
import { Device, password, readClaimCode } from '../messaging/messaging.mjs'
import { needsTool } from '../lab/require.mjs'
import { openNewestRecording, useMenu } from '../recording/video.mjs'
import { expectSameDrawing, openMeetingBoard, useTool } from '../whiteboard/whiteboard.mjs'

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {Device & { page: Page, name: string }} User */

const server = { url: 'https://localhost:8443' }
const data = mkdtempSync(join(tmpdir(), 'sotto-e2e-'))
const small = { width: 320, height: 180, viewport: { width: 1100, height: 800 } }
const output = { stdout: '', stderr: '' }
/** @type {import('node:child_process').ChildProcess} */
let child
/** @type {Promise<unknown>} */
let exited
/** @type {Awaited<ReturnType<typeof chromium>>} */
let browser

before(async () => {
  child = spawnWatched(binary, ['serve', '--data', data])
  exited = once(child, 'close')
  for (const name of /** @type {const} */ (['stdout', 'stderr'])) child[name]?.on('data', (text) => { output[name] += text })
  browser = await chromium({ more: ['--ignore-certificate-errors'] })
  await until('the server serves', () => output.stderr.includes('msg=serving'))
})

after(async () => {
  await browser?.close()
  child.kill()
  await exited
  rmSync(data, { recursive: true })
})

const issueSetupCode = () => execFileSync(binary, ['kms', 'setup-code', '--data', data], { encoding: 'utf8' }).trim()
/** @param {User} user @param {string} protection */
const awaitProtection = ({ page }, protection) => page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached' })
/** @param {{ page: Page }} user @param {string} name */
const capture = ({ page }, name) => process.env.SOTTO_PICTURES && page.screenshot({ path: join(pictures, `firstrun-${name}.png`), animations: 'disabled' })

/** @param {User} user @param {Record<string, string>} fields */
async function submit({ page }, fields) {
  for (const [id, value] of Object.entries(fields)) await page.fill(`#${id}`, value)
  await page.keyboard.press('Enter')
}

/** @param {User} user @param {() => Promise<void>} copy */
async function readCopied({ page }, copy) {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.evaluate(() => navigator.clipboard.writeText(''))
  await copy()
  return until('the link is copied', () => page.evaluate(() => navigator.clipboard.readText()))
}

async function createFirstAccount() {
  const code = await readClaimCode({ data })
  const alice = await Device.open(browser, server, administrator.name, '/', small)
  await alice.see('h1', 'Encrypted meetings and messaging')
  await capture(alice, 'start')
  await alice.page.click('a[href^="/sign-in"]')
  await alice.page.click('a[href^="/sign-up"]')
  await submit(alice, administrator)
  await alice.see('#code:focus')
  await alice.page.keyboard.press('Enter')
  await alice.see('.field:has(#code)', /required.*sotto ctl organisations list/)
  await submit(alice, { code })
  await alice.see('[data-action=open-setup]')
  await capture(alice, 'home')
  return alice
}

/** @param {User} alice */
async function inviteColleague(alice) {
  await alice.click('account-menu')
  await alice.click('account')
  const link = await readCopied(alice, () => submit(alice, { invited: 'bob@example.org' }))
  assert.notEqual(new URL(link).hostname, 'localhost')
  const bob = await Device.open(browser, { url: link }, 'Bob Ito', '', small)
  await submit(bob, { name: bob.name, password })
  await bob.page.click('a[href="/recordings"]')
  await bob.see('[data-feature=recording]', 'turned off')
  assert.equal(await bob.page.locator('[data-action=open-setup]').count(), 0)
  return bob
}

/** Follows the disabled Record to the console, and returns the secrets and everything that the console has sent. @param {User} alice */
async function enableFeatures(alice) {
  await alice.page.goto(`${server.url}/?camera=off`)
  await alice.click('new')
  await alice.click('join')
  const [page] = await Promise.all([alice.page.context().waitForEvent('page'), useMenu(alice, 'enable-recording')])
  /** @type {(string | Buffer)[]} */
  const sent = []
  page.on('request', (request) => sent.push(request.url(), request.postData() ?? ''))
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(payload)))
  const ui = new ConsolePage(page)
  await ui.enterPassword(administrator)
  await ui.press('enable-features')
  const credential = (await ui.download('save-credential')).content.toString().trim()
  await ui.review('setup-features')
  const [replaced, code] = [issueSetupCode(), issueSetupCode()]
  await assert.rejects(ui.confirm({ code: replaced, saved: true }), /setup code is wrong/)
  // The page is reloaded after the officer is appointed, and before the services are on.
  let isHeld = false
  const change = new Promise((resolve) => void page.route('**/admin/v1/settings', (route) => {
    if (isHeld || route.request().method() !== 'PATCH') return route.continue()
    isHeld = true
    return resolve(route)
  }))
  await ui.fill({ code })
  await ui.press(ui.action('submit', page.locator('dialog[open]')))
  await change
  await page.reload()
  for (const name of ['recording', 'search']) await ui.see(`[data-feature=${name}] .badge.good`)
  await capture(ui, 'enabled')
  await page.close()
  return { secrets: [code, code.replaceAll('-', ''), credential], sent }
}

/** @param {User} alice @param {User} bob */
async function recordMeeting(alice, bob) {
  await alice.page.goto(`${server.url}/?camera=off`)
  await alice.click('new')
  await bob.page.goto(await readCopied(alice, () => alice.click('copy')))
  for (const person of [alice, bob]) {
    await person.click('join')
    await awaitProtection(person, 'encrypted')
  }
  await useMenu(alice, 'record')
  for (const person of [alice, bob]) await awaitProtection(person, 'connector')
  const countFrames = () => bob.page.evaluate(async () => Math.max(...[...(await window.sotto.pc?.getStats())?.values() ?? []].map(({ framesSent }) => framesSent ?? 0)))
  const start = await countFrames()
  for (const person of [alice, bob]) await openMeetingBoard(person)
  await useTool(bob, 'ellipse', [-40, -40], [40, 40])
  await expectSameDrawing([alice, bob], 'ellipse')
  await until('some video is recorded', async () => await countFrames() > start + 36)
  await useMenu(alice, 'record')
  await awaitProtection(alice, 'encrypted')
  await bob.page.goto(new URL('/messages', bob.page.url()).href)
  await openNewestRecording(alice)
  await play(alice.page)
}

test('without a shell, a newcomer invites a colleague, records an encrypted meeting with a whiteboard, and searches', { timeout: 500_000, skip: needsTool('ffmpeg') }, async () => {
  const alice = await createFirstAccount()
  const bob = await inviteColleague(alice)
  await alice.page.click('a[href="/messages"]')
  await alice.createGroup('Logistics', ['Bob'])
  await alice.send('We shipped the crates.')
  await alice.act('crates', 'reply')
  await alice.send('The pallets follow.', '.msg-panel')
  await alice.row('pallets', '.msg-panel')
  await alice.page.goto(`${server.url}/messages`)
  await alice.openSpace('Logistics')
  await alice.search('pallets', ['pallets']) // in an unopened thread, without the index
  await alice.see('.msg-search [data-action=open-setup]')
  await capture(alice, 'search')

  const { secrets, sent } = await enableFeatures(alice)
  const files = readdirSync(data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile() && !entry.name.startsWith('.'))
  for (const content of [output.stdout, output.stderr, ...sent, ...files.map((file) => readFileSync(join(file.parentPath, file.name)))]) {
    assert.ok(!secrets.some((secret) => content.includes(secret)), 'the log, a request or a file has a secret')
  }

  await recordMeeting(alice, bob)
  await bob.search('shipping', ['shipped']) // only the index knows inflected forms
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})

test('the preview and the own tile say nothing misleading', { timeout: 200_000 }, async () => {
  /** @param {Page} page */
  const prepare = (page) => page.addInitScript(() => { // as while the browser asks for permission
    const { mediaDevices } = navigator
    const list = mediaDevices.enumerateDevices.bind(mediaDevices)
    const allowed = new Promise((resolve) => addEventListener('allow', resolve))
    mediaDevices.enumerateDevices = () => allowed.then(list)
  })
  const host = await Device.open(browser, server, 'Chie', '/?name=Chie', { ...small, prepare })
  await host.click('new')
  await host.see('#preview-camera', 'Looking for devices')
  await host.page.evaluate(() => dispatchEvent(new Event('allow')))
  await host.see('.preview-card .code')
  assert.equal(await host.page.locator('[data-action=reset-links]').count(), 0)
  const { pathname } = new URL(host.page.url())
  const guest = await Device.open(browser, server, 'Dan', pathname, small)
  assert.ok(!(await (await guest.see('.preview-card')).innerText()).includes(pathname.slice('/m/'.length)))
  await host.click('join')
  await awaitProtection(host, 'encrypted')
  assert.doesNotMatch(await host.page.innerText('.tile.self'), /Guest/)
})
