// I11: second factors in the web client, with oathtool as the authenticator app and Chromium's virtual authenticator.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator, password } from '../console/console.mjs'
import { pictures } from '../lab/index.ts'
import { needsTool } from '../lab/require.mjs'

const skip = needsTool('oathtool') || needsTool('zbarimg')
let lab
let origin

before(async () => {
  lab = await ConsoleLab.start()
  origin = lab.server.url.replace('127.0.0.1', 'localhost') // WebAuthn refuses an IP address
})
after(() => lab?.stop())

/** A code is accepted once, so a test that needs a second one at once asks for that of the next time step. */
const computeCode = (secret, steps = 0) => execFileSync('oathtool', ['--totp', '--base32', '--now', `@${Math.floor(Date.now() / 1000) + 30 * steps}`, secret], { encoding: 'utf8' }).trim()

async function openPage(path, options = {}) {
  const prepare = (page) => page.on('pageerror', (error) => lab.errors.push(error.stack))
  const { page } = await lab.browser.person('', origin + path, { scheme: 'light', kiosk: false, prepare, ...options })
  page.setDefaultTimeout(60_000)
  return page
}

const click = (page, action, within = '') => page.locator(`${within} [data-action="${action}"]`).first().click()
const see = (page, selector, text) => page.locator(selector, { hasText: text }).first().waitFor()
const capture = (page, name) => pictures && page.screenshot({ path: join(pictures, `factors-${name}.png`), fullPage: true })

async function submit(page, values) {
  for (const [id, value] of Object.entries(values)) await page.fill(`#${id}`, value)
  await page.keyboard.press('Enter')
}

async function signOut(page) {
  await page.evaluate(() => window.sotto.account.do.signOut())
  await page.goto(`${origin}/account`)
}

/** Confirms the TOTP key that the page shows, and returns it. */
async function enrollApp(page, name) {
  await click(page, 'add-totp')
  const secret = await page.getAttribute('[data-secret]', 'data-secret')
  const file = join(lab.server.data, 'qr.png')
  await page.locator('.factor-key img').screenshot({ path: file })
  const scanned = execFileSync('zbarimg', ['--quiet', '--raw', '--nodbus', file], { encoding: 'utf8' })
  assert.equal(new URL(scanned.trim()).searchParams.get('secret'), secret)
  await capture(page, name)
  await submit(page, { 'totp-code': computeCode(secret) })
  return secret
}

async function saveRecoveryCodes(page, name) {
  await see(page, '.factor-codes li')
  const codes = await page.locator('.factor-codes li').allInnerTexts()
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'download-codes')])
  assert.deepEqual(readFileSync(await download.path(), 'utf8').trim().split('\n'), codes)
  assert.equal(codes.length, 10)
  await capture(page, name)
  await click(page, 'codes-saved')
  return codes
}

async function addAuthenticator(page) {
  const session = await page.context().newCDPSession(page)
  await session.send('WebAuthn.enable')
  const options = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true }
  await session.send('WebAuthn.addVirtualAuthenticator', { options })
}

test('an administrator must enroll, signs in with an app and a passkey, and is reset from the command line', { skip }, async () => {
  const { email } = administrator
  await lab.run('ctl', 'factors', 'policy', '--require', 'administrators')
  const page = await openPage('/account')
  await addAuthenticator(page)
  await submit(page, { email, password })
  await see(page, 'h1', 'Set up two-factor')
  await capture(page, 'enroll')
  const secret = await enrollApp(page, 'enroll-app')
  await saveRecoveryCodes(page, 'enroll-codes')
  await click(page, 'add-passkey', '.factors')
  await see(page, '[data-factor=passkey]', 'localhost')
  await capture(page, 'account')

  await signOut(page)
  await submit(page, { email, password })
  await submit(page, { 'totp-code': computeCode(secret, -5) })
  await see(page, '.problem', 'incorrect')
  await capture(page, 'wrong-code')
  await submit(page, { 'totp-code': computeCode(secret, 1) })
  await see(page, '[data-factor=totp]', 'Last used')

  await signOut(page)
  await see(page, '#email')
  await capture(page, 'sign-in')
  await click(page, 'passkey-sign-in')
  await see(page, '[data-factor=passkey]', 'Last used')

  assert.match(await lab.run('ctl', 'factors', 'list', email), /^totp[^]*^passkey .* localhost [^]*codes +10$/m)
  await lab.run('ctl', 'factors', 'reset', email)
  await page.reload()
  await signOut(page)
  await click(page, 'passkey-sign-in')
  await see(page, '.problem', 'not accepted')
  await submit(page, { email, password })
  await see(page, 'h1', 'Set up two-factor')
})

test('an invited administrator enrolls a passkey, which also opens the console on its own port', { skip }, async () => {
  const email = 'mio@example.org'
  await lab.run('ctl', 'factors', 'policy', '--require', 'administrators')
  const { code } = await lab.identity('POST', '/v1/invitations', { email, roles: ['member', 'admin'] })
  const page = await openPage(`/sign-up#${new URLSearchParams({ email, code })}`, { locale: 'ja', scheme: 'dark', viewport: { width: 390, height: 844 } })
  await addAuthenticator(page)
  await submit(page, { name: '田中 美緒', password })
  await click(page, 'add-passkey')
  const codes = await saveRecoveryCodes(page, 'codes-ja')
  await see(page, '.shell-user')

  await signOut(page)
  await submit(page, { email, password })
  await see(page, 'h1', '2 段階認証')
  await capture(page, 'passkey-ja')
  await click(page, 'passkey')
  await click(page, 'add-passkey', '.factors')
  await see(page, '.factors .problem', '登録済み')
  await capture(page, 'account-ja')

  // A password reset does not skip the second step.
  const reset = /^code\s+(\S+)/m.exec(await lab.run('ctl', 'users', 'reset', email))[1]
  await signOut(page)
  await page.goto(`${origin}/reset-password`)
  await submit(page, { email, code: reset, 'new-password': password })
  await click(page, 'use-recovery')
  await submit(page, { 'recovery-code': codes[0].replace(/\w/g, 'a') })
  await see(page, '[role=alert]', '各コードは 1 回しか使えません')
  await submit(page, { 'recovery-code': codes[0] })
  await see(page, '.shell-user')

  await page.goto(lab.url)
  await click(page, 'passkey-sign-in')
  await see(page, '.workspace')
})

test('a member adds an app, uses it on the command line, and removes it', { skip }, async () => {
  const { email } = await lab.addUser('Bob Stone')
  const page = await openPage('/account')
  await submit(page, { email, password })
  const secret = await enrollApp(page, 'account-app')
  const old = await saveRecoveryCodes(page, 'account-codes')
  await click(page, 'replace-codes')
  await click(page, 'confirm-factor')
  const codes = await saveRecoveryCodes(page, 'account-codes')

  const file = join(lab.server.data, 'password')
  writeFileSync(file, password)
  const runApps = (...flags) => spawnSync(lab.server.binary, [
    'apps', '--server', lab.server.url, '--server-roots', join(lab.server.data, 'tls/cert.pem'), '--user', email, '--secret-file', file, ...flags, 'list',
  ], { encoding: 'utf8' })
  assert.match(runApps().stderr, /add --code/)
  assert.match(runApps('--code', old[0]).stderr, /code is wrong/)
  assert.equal(runApps('--code', codes[0]).status, 0)
  assert.equal(runApps('--code', computeCode(secret, 1)).status, 0)
  writeFileSync(`${file}.totp`, secret)
  assert.match(runApps('--totp-key-file', `${file}.totp`).stderr, /already used/)
  assert.match(await lab.run('ctl', 'audit'), /TOTP code was used before/) // the right key, behind the last time step

  await click(page, 'remove-factor')
  await click(page, 'confirm-factor')
  await see(page, '.factors', 'Protect your account')
  assert.equal(runApps().status, 0)
})
