// The Settings pages, and the console at the public name.
import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { until } from '../lab/index.ts'
import { startOidcProvider } from '../identity/providers.mjs'
import { readTotpKey, totp } from '../identity/totp.mjs'

const options = { timeout: 240_000 }
const backups = mkdtempSync(join(tmpdir(), 'sotto-backups-'))
const config = `identity.domain = "example.org"
kms.domain = "example.org"
sip.max_calls = 12
backup.keys = ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"]
console = { public = true, backup_directories = ["${backups}"] }
`
let lab
let ui
let publicUrl

before(async () => {
  chmodSync(backups, 0o755)
  lab = await ConsoleLab.start({ config, claim: false })
  await assert.rejects(lab.signUp(administrator, await lab.claimCode())) // it creates the account, but no session without a factor
  publicUrl = `${lab.server.url}/console/`
  ui = await lab.open()
}, options)

after(async () => {
  await lab?.stop()
  rmSync(backups, { recursive: true })
})

const readField = (name) => ui.page.inputValue(`main [name="${name}"]`)

test('the public name serves no token, metrics or health check', options, async () => {
  const { token, url } = lab.server
  const get = async (path, authorization) => (await ui.page.request.get(url + path, { headers: { authorization } })).status()
  const named = (await lab.run('ctl', 'admin-tokens', 'create', 'script', '--role', 'admin')).trim()
  for (const credential of ['', `Bearer ${token}`, `Bearer ${named}`, `DPoP ${token}`]) assert.equal(await get('/admin/v1/settings', credential), 401)
  for (const path of ['/metrics', '/readyz', '/livez', '/debug/pprof/', '/admin/v1/users', '/admin/v1/keys']) {
    assert.equal(await get(path, `DPoP ${token}`), 404, path)
  }
})

test('at the public name, an administrator needs a second factor', options, async () => {
  await ui.page.goto(publicUrl)
  await ui.enterPassword(await lab.addUser('Mia Ito'))
  await ui.see('.callout', 'no administrative role')
  await ui.press('sign-out')
  await ui.enterPassword(administrator)
  await ui.see('.factor-step', 'requires a second step')
  await ui.press('add-totp')
  await ui.fill({ 'totp-code': totp(await readTotpKey(ui)) })
  await ui.page.keyboard.press('Enter')
  await ui.press('codes-saved')
  await ui.see('.workspace')
})

test('single sign-on returns to the console at the public name', options, async (t) => {
  const origin = lab.server.url
  const provider = await startOidcProvider({ sam: { email: 'sam@example.org', name: 'Sam Okafor', groups: ['staff'] } }, [`${origin}/sign-in/callback`])
  t.after(() => provider.stop())
  const { issuer, clientId, clientSecret, certificateFile } = provider
  await lab.identity('POST', '/v1/providers', {
    name: 'Example SSO', enabled: true, mailDomains: ['example.org'], origins: [origin], createAccounts: true, privateNetwork: true, trustSecondFactor: true,
    caCertificates: readFileSync(certificateFile, 'utf8'), oidc: { issuer, clientId, clientSecret, scopes: ['groups'] },
    mappings: [{ value: 'staff', role: 'security' }],
  })
  const sam = await lab.open()
  t.after(() => sam.page.close())
  await sam.page.goto(`${publicUrl}#/settings-turn`)
  await sam.fill({ email: 'sam@example.org' })
  await sam.press('sso-sign-in')
  await provider.logIn(sam.page, 'sam')
  assert.ok(await (await sam.see('[name="turn.enabled"]')).isDisabled(), 'a security officer only reads')
})

test('the navigation fits the window, and omits the features that are off', options, async () => {
  await ui.navigate('features')
  await ui.row(/SIP gateway\s*Off/)
  assert.deepEqual(await ui.page.locator('.sidebar a[href^="#/settings-"]').allTextContents(), ['Backup schedule'])
  assert.ok(await ui.page.locator('.sidebar nav').evaluate((nav) => nav.scrollHeight <= nav.clientHeight))
  await ui.review('features')
})

test('a shorter retention period is not saved without a confirmation', options, async () => {
  for (const [id, key, text] of [
    ['settings-recording', 'recording.keep_days', 'Recordings older than 8 days: 0'], ['settings-backups', 'backup.keep_days', 'Backup sets older than 8 days: 0'],
    ['quality-data', 'history.keep_days', 'Past meetings older than 8 days: 0'], ['settings-sip', 'sip.cdr_keep_days', 'Call records older than 8 days: cannot be counted'],
  ]) {
    await ui.open(id)
    await ui.fill({ [key]: 8 })
    await ui.page.keyboard.press('Enter')
    await ui.see('dialog[open]', text)
    if (id === 'settings-recording') await ui.review('settings-deletion')
    await ui.press('cancel')
  }
  await ui.open('features')
  assert.equal((await lab.admin('GET', '/admin/v1/settings')).revision, 0)
})

test('the file wins, and an unusable value is refused at its field', options, async () => {
  await ui.open('settings-sip')
  await ui.see('[data-setting="sip.max_calls"]:disabled', `${lab.server.config} sets sip.max_calls`)
  assert.equal(await readField('sip.max_calls'), '12')
  await ui.fill({ 'sip.enabled': true, 'sip.listen': ':8443' })
  await ui.press('submit')
  await ui.see('[data-setting="sip.listen"]', 'also that of server.listen. Choose another port.')
  await ui.review('settings-sip')
  assert.equal((await lab.admin('GET', '/admin/v1/settings')).revision, 0)
})

test('TURN starts after a confirmed restart, and its secret is not shown again', options, async () => {
  await ui.open('settings-turn')
  await ui.fill({ 'turn.enabled': true, 'turn.users': 'ann:a long password\n' })
  await ui.press('submit')
  await ui.see('dialog[open]', 'Meetings are interrupted')
  await ui.review('settings-restart')
  await ui.confirm()
  await ui.see('nav a', 'TURN allocations')
  assert.equal(await readField('turn.users'), 'ann:********')
  await ui.review('settings-turn')
})

test('backups and streaming are turned on from a phone', options, async () => {
  await ui.page.setViewportSize({ width: 390, height: 780 })
  await ui.open('settings-backups')
  await ui.saveSettings({ [`backup.to.${backups}`]: true })
  await ui.review('settings-backups')
  await ui.open('backups')
  await ui.row(/Key service.*OK/)

  writeFileSync(join(backups, 'core', readdirSync(join(backups, 'core')).find((name) => name.endsWith('.age')).replace(/\d{4}/, '2020')), '')
  await ui.open('settings-backups')
  await ui.fill({ 'backup.keep_days': 8 })
  await ui.press('submit')
  await ui.see('dialog[open]', 'Backup sets older than 8 days: 1')
  await ui.confirm()
  assert.match(await lab.run('ctl', 'settings'), /backup.keep_days +console +8/)

  await ui.open('settings-streaming')
  await ui.press('add-destination')
  await ui.fill({ 'name-0': 'Town hall' })
  await ui.review('settings-streaming')
  await ui.saveSettings({})
  assert.match(await lab.run('ctl', 'stream', 'connectors'), /Town hall/)
})

test('the captions connector is turned on', options, async () => {
  await ui.open('settings-captions')
  await ui.saveSettings({ 'captions.connector': true })
  await until('the connector is ready', async () => /captions: ready/.test(await lab.server.text('/readyz')))
  await ui.review('settings-captions')
})
