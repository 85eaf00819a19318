// Managed and unmanaged devices. Chromium reads a real policy file, in a private mount namespace.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium } from 'playwright-core'
import { ConsolePage, administrator } from '../console/console.mjs'
import { Server, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { phone, review, runCtl } from './policylab.mjs'

const server = new Server('[server]\nurl = "https://localhost:8443"\n[identity]\nlisten = "127.0.0.1:8445"\nurl = "https://localhost:8445"\n')
const directory = mkdtempSync(join(tmpdir(), 'sotto-managed-'))
const policies = join(directory, 'etc/policies/managed')
const timeout = 240_000
let profile, ui, alice, bob, link

async function launchProfile() {
  mkdirSync(policies, { recursive: true })
  const executablePath = join(directory, 'chromium')
  const script = `#!/bin/sh\nexec unshare --mount sh -ec 'mount --bind "$0" /etc/chromium; exec /usr/bin/chromium "$@"' '${directory}/etc' "$@"\n`
  writeFileSync(executablePath, script, { mode: 0o755 })
  return chromium.launchPersistentContext(join(directory, 'profile'), { executablePath, args: ['--ignore-certificate-errors'], locale: 'en-US' })
}

function openDevice(context, name) {
  const person = async (_, url, { prepare }) => {
    const page = await context.newPage()
    prepare(page)
    await page.goto(url)
    return { page }
  }
  return Device.open({ person }, server, name, '/messages')
}

async function openUnmanagedConsole() {
  const page = new ConsolePage(await (await profile.browser().newContext({ locale: 'en-US' })).newPage())
  await page.page.goto(`https://localhost:${new URL(server.admin).port}/console/`)
  await page.enterPassword(administrator)
  await page.see('.workspace')
  return page
}

async function submitAccess(unmanaged) {
  await ui.fill({ unmanaged })
  await ui.action('submit').click()
}

before(async () => {
  ;[profile] = await Promise.all([launchProfile(), server.start()])
  alice = await openDevice(profile, administrator.name)
  await alice.claim(server)
  // A private window gets no managed configuration.
  bob = await openDevice(await profile.browser().newContext({ locale: 'en-US', permissions: ['clipboard-read', 'clipboard-write'] }), 'Bob Ito')
  await bob.signUp(await alice.invite(bob.email))
  ui = new ConsolePage(await profile.newPage())
  await ui.page.goto(`https://localhost:${new URL(server.admin).port}/console/`)
  await ui.enterPassword(administrator)
  await ui.see('.workspace')
  await ui.open('device-policy')
}, { timeout })

after(async () => {
  await Promise.all([profile?.close(), server.stop()])
  rmSync(directory, { recursive: true, force: true })
})

test('blocking is refused until the policy from the console has enrolled the administrator', { timeout }, async () => {
  await submitAccess('block')
  await ui.see('[role=alert]', 'This would lock you out')
  await assert.rejects(runCtl(server, 'devices', 'policy', '--unmanaged', 'block', '--sign-out'), /no administrator/)
  await ui.press('create')
  await ui.confirm({ name: 'Laptops' })
  const values = await ui.page.locator('dialog code').allTextContents()
  writeFileSync(join(policies, 'sotto.json'), values[0])
  link = values[1]
  await ui.review('enrollment-token')
  await ui.press('close')
  await until('the client and the console enroll', async () => (await runCtl(server, 'devices', 'tokens')).tokens[0].devices === 2)
})

// Row DV5.
test('an unmanaged device reads, but cannot copy, download or export', { timeout }, async () => {
  await submitAccess('restrict')
  await ui.see('.notice', 'Saved')
  await ui.review('device-policy')
  await Promise.all([alice, bob].map(({ page }) => page.reload()))
  await alice.createGroup('Finance', [bob.name])
  await alice.attach({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('figures') }, { name: 'chart.png', mimeType: 'image/png', buffer: await ui.action('create').screenshot() })
  await alice.sendFiles(2, 'Confidential')
  assert.equal(String((await alice.download('plan.txt')).content), 'figures')

  const { page } = bob
  const expectNone = async (action) => assert.equal(await page.locator(`[data-action^=${action}]:not([data-action$=link])`).count(), 0, action)
  await bob.openSpace('Finance')
  await bob.see('.msg-file', 'plan.txt')
  await expectNone('download')
  await page.evaluate(() => navigator.clipboard.writeText('unchanged'))
  await page.locator('.msg-row').getByText('Confidential').click({ clickCount: 3, position: { x: 10, y: 10 } })
  assert.equal(await page.evaluate(() => String(getSelection())), '')
  await bob.composer().fill('draft')
  await page.keyboard.press('Control+A')
  await page.keyboard.press('Control+C')
  await bob.see('.notice', 'Copying and downloads are turned off')
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), 'unchanged')
  await review(bob, 'restricted')
  await bob.act('Confidential', 'message-menu')
  await bob.see('.menu:visible')
  await expectNone('copy')
  await page.keyboard.press('Escape')
  await bob.click('options')
  await bob.see('.menu:visible')
  await expectNone('export')
  await page.keyboard.press('Escape')
  await bob.click('view')
  await bob.see('dialog img')
  await expectNone('download')
  await page.keyboard.press('Escape')
  await page.emulateMedia({ media: 'print' })
  assert.equal(await page.locator('.msg-body').first().isVisible(), false)
  await page.emulateMedia({ media: 'screen' })
})

test('an unmanaged device is told why it cannot authorize an application', { timeout }, async () => {
  const redirect = 'https://localhost:8443/callback'
  const { id } = await runCtl(server, 'oauth', 'create', 'Reader', '--scope', 'messages:read', '--redirect-uri', redirect)
  const query = String(new URLSearchParams({ client_id: id, redirect_uri: redirect, response_type: 'code', code_challenge: 'E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM', code_challenge_method: 'S256' }))
  await bob.page.goto(`${server.url}/authorize#${query}`)
  await bob.see('[role=alert]', 'You cannot authorize Reader on this device')
  assert.equal(await bob.page.locator('[data-action=approve]').count(), 0)
  await assert.rejects(bob.account('callIdentity', 'POST', '/v1/oauth/consent', { query, approve: true }), /unmanaged device/)
  await bob.page.goto(`${server.url}/messages`)
})

// Row DV7.
test('only browsers with the managed configuration or the link sign in', { timeout }, async () => {
  await submitAccess('block')
  await ui.see('dialog', 'lose access: 1.')
  await ui.confirm()
  await bob.page.reload()
  await bob.see('main', 'signed out because your organization admits only managed devices')
  await bob.page.goto(`${server.url}/sign-in`)
  await bob.signIn()
  await bob.see('[role=alert]', 'admits only managed devices')

  await bob.page.goto(link)
  await alice.account('signOut')
  for (const device of [alice, bob]) {
    await device.page.goto(`${server.url}/messages`)
    await device.signIn()
    await device.see('.msg-space', 'Finance')
  }
  const { id } = await runCtl(server, 'devices', 'tokens', 'create', 'Spare')
  await runCtl(server, 'devices', 'tokens', 'revoke', id)
  await assert.rejects(runCtl(server, 'devices', 'tokens', 'revoke', '--sign-out', (await runCtl(server, 'devices', 'tokens')).tokens[0].id), /no administrator/)
})

test('the lock that the console sets also covers the console', { timeout }, async () => {
  await ui.fill({ lockSeconds: '300' })
  await submitAccess('allow')
  await until('the policy is saved', async () => (await runCtl(server, 'devices', 'policy')).lockSeconds === 300)
  await ui.page.reload()
  await ui.fill({ pin: '493817', repeated: '493817' })
  await ui.press('submit')
  await ui.see('.workspace')
  await ui.page.reload()
  await ui.fill({ pin: '493817' })
  await review(Object.assign(new Device(), { page: ui.page }), 'console-locked')
  await ui.press('submit')
  await ui.see('.workspace')
})

test('a new lock applies at a reload, and a blocked device is told why after its PIN', { timeout }, async () => {
  await runCtl(server, 'devices', 'policy', '--lock', '0')
  const device = await openDevice(await profile.browser().newContext({ viewport: phone.viewport, locale: phone.locale, colorScheme: phone.scheme }), bob.name)
  const submitPin = async (...fields) => {
    for (const field of fields) await device.page.fill(field, '493817')
    await device.page.keyboard.press('Enter')
  }
  await device.signIn()
  await device.see('.msg-space', 'Finance')
  await runCtl(server, 'devices', 'policy', '--lock', '5m')
  await device.page.reload()
  await submitPin('#pin', '#repeated')
  await device.see('.msg-space', 'Finance')

  await runCtl(server, 'devices', 'policy', '--unmanaged', 'block', '--sign-out')
  await device.page.reload()
  await submitPin('#pin')
  await device.see('main', '組織が管理するデバイスでのみ利用できる')
  await review(device, 'blocked')
})

test('the console marks a token that has ended with the access of its creator', { timeout }, async () => {
  await runCtl(server, 'devices', 'policy', '--lock', '0', '--unmanaged', 'allow')
  const { users } = await runCtl(server, 'users')
  const own = await openUnmanagedConsole()
  await own.open('users', users.find(({ email }) => email === administrator.email).id)
  await own.action('revoke-all').click()
  const dialog = await own.see('dialog[open]', 'Your own password and second factors stay valid')
  await own.action('submit', dialog).click()
  await until('the revocation', async () => JSON.stringify(await runCtl(server, 'audit', '--event', 'grant.revoke.all')).includes('grant.revoke.all'))
  const fresh = await openUnmanagedConsole()
  await fresh.open('device-policy')
  await fresh.see('table', 'Enrolls no more devices')
  await fresh.review('enrollment-token-ended')
})

test('an administrator on a restricted device cannot lift the restriction', { timeout }, async () => {
  await runCtl(server, 'devices', 'policy', '--unmanaged', 'restrict')
  const restricted = await openUnmanagedConsole()
  await restricted.open('device-policy')
  await restricted.fill({ unmanaged: 'allow' })
  await restricted.action('submit').click()
  await restricted.see('[role=alert]', 'You cannot do this on an unmanaged device')
  await restricted.review('device-policy-restricted')
  assert.equal((await runCtl(server, 'devices', 'policy')).unmanaged, 'restrict')
})
