// The console's pages for identity providers, directories, imports, OAuth applications and second factors.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createHmac, generateKeyPairSync, randomUUID, sign } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab } from './console.mjs'
import { closeDialog, pick, submitForm } from './consolesteps.mjs'
import { until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { startOidcProvider, startSimpleSaml } from '../identity/providers.mjs'
import { needsTool } from '../lab/require.mjs'

// The file has a network namespace of its own, so the ports are free.
const identityUrl = 'https://localhost:8445'
const ldapPort = 3890
const config = `[server]\nurl = "https://localhost:8443"\n[identity]\nlisten = "127.0.0.1:8445"\nurl = "${identityUrl}"\n`
const users = { dana: { email: 'dana@example.org', name: 'Dana Weiss', groups: ['Sales, EMEA'] } }

/** Resolves to the status of a POST request. */
const post = (url, authorization, type, body, headers = {}) => new Promise((resolve, reject) => {
  request(url, { method: 'POST', rejectUnauthorized: false, headers: { authorization, 'content-type': type, ...headers } }, (response) => resolve(response.resume().statusCode)).on('error', reject).end(body)
})

/** Returns a DPoP proof (RFC 9449) of a new key for a POST request. */
function createProof(url) {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const parts = [{ typ: 'dpop+jwt', alg: 'EdDSA', jwk: publicKey.export({ format: 'jwk' }) }, { jti: randomUUID(), htm: 'POST', htu: url, iat: Math.floor(Date.now() / 1000) }]
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${text}.${sign(null, Buffer.from(text), privateKey).toString('base64url')}`
}

async function readDialogValues(ui, count) {
  const values = ui.page.locator('dialog[open] .copy code')
  await values.nth(count - 1).waitFor()
  return values.allInnerTexts()
}

/** Starts OpenLDAP with eight users, and returns a function that stops it. */
async function startLdap(directory) {
  mkdirSync(directory)
  const file = join(directory, 'slapd.conf')
  writeFileSync(file, [
    ...['core', 'cosine', 'inetorgperson'].map((name) => `include /etc/ldap/schema/${name}.schema`), 'modulepath /usr/lib/ldap', 'moduleload back_mdb',
    'database mdb', 'suffix dc=example', 'rootdn cn=admin,dc=example', 'rootpw secret', `directory ${directory}`, '',
  ].join('\n'))
  const people = Array.from({ length: 8 }, (_, i) => `dn: uid=user${i},dc=example\nobjectClass: inetOrgPerson\ncn: User ${i}\nsn: User\nmail: user${i}@example.org\n`)
  execFileSync('/usr/sbin/slapadd', ['-f', file], { input: ['dn: dc=example\nobjectClass: domain\n', ...people].join('\n'), stdio: 'pipe' })
  const slapd = spawn('/usr/sbin/slapd', ['-f', file, '-h', `ldap://127.0.0.1:${ldapPort}`, '-d', '0'], { stdio: 'ignore' })
  await until('slapd listens', async () => {
    const socket = connect(ldapPort, '127.0.0.1')
    return once(socket, 'connect').finally(() => socket.destroy())
  })
  return () => slapd.kill() && once(slapd, 'exit')
}

/** RFC 6238 with SHA-1. */
function computeTotp(secret) {
  const bits = [...secret].map((c) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c).toString(2).padStart(5, '0')).join('')
  const counter = Buffer.alloc(8)
  counter.writeUInt32BE(Math.floor(Date.now() / 30_000), 4)
  const mac = createHmac('sha1', Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)))).update(counter).digest()
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0')
}

test('the console manages authentication', { timeout: 600_000 }, async (t) => {
  const lab = await ConsoleLab.start({ config })
  t.after(() => lab.stop())
  const ui = await lab.signIn()
  const findUser = async (name) => (await lab.identity('GET', `/v1/users?search=${name}`)).users[0]
  const openAdvanced = () => ui.press(ui.page.locator(':is(main, dialog) summary'))
  const sales = await lab.identity('POST', '/v1/groups', { name: 'Sales' })

  await t.test('a CSV file in Shift_JIS is checked, and then imported', async () => {
    const upload = async (text) => {
      const buffer = execFileSync('iconv', ['-t', 'CP932'], { input: `メールアドレス;氏名;グループ;部署\r\nyamada@example.org;山田 太郎;Sales;営業\r\n${text}` })
      await ui.page.setInputFiles('[name=file]', { name: 'users.csv', mimeType: 'text/csv', buffer })
      assert.equal(await ui.page.inputValue('[name=encoding]'), 'utf-8')
      await ui.page.selectOption('[name=encoding]', 'shift_jis')
      await ui.press('submit')
    }
    await ui.open('users', 'import')
    await upload('not an address;佐藤 花子;;\r\n')
    await ui.see('.callout', 'Nothing was changed')
    assert.equal(await ui.page.locator('tbody td').first().innerText(), '3')
    await ui.review('import-invalid')
    await upload(`sato@example.org;佐藤 花子;;${'長'.repeat(25_000)}\r\n`) // two chunks
    await ui.see('.card:has-text("Read as Shift_JIS")', 'The file is valid')
    await ui.review('import')
    assert.equal(await findUser('yamada'), undefined)
    await ui.press('apply')
    const [download] = await Promise.all([ui.page.waitForEvent('download'), ui.press('codes')])
    assert.match(readFileSync(await download.path(), 'utf8'), /^\uFEFFemail,code,expires\r\nsato@example\.org,.+\r\nyamada@example\.org,.+\r\n$/)
    assert.equal((await findUser('yamada')).name, '山田 太郎')
  })

  await t.test('the test of an OIDC provider explains a wrong secret, and a test sign-in shows the claims', async (t) => {
    await ui.open('providers')
    await ui.press('add-oidc')
    await ui.see('[name=issuer]')
    const provider = await startOidcProvider(users, await ui.page.locator('.copy code').allInnerTexts())
    t.after(provider.stop)
    await ui.fill({ name: 'Example ID', mailDomains: 'example.org', issuer: provider.issuer, clientId: provider.clientId, clientSecret: 'wrong' })
    await ui.press('add-mapping')
    await pick(ui, 'mappings.0.group', 'sal', 'Sales')
    await openAdvanced()
    await ui.fill({ 'mappings.0.value': 'Sales, EMEA', scopes: 'groups', privateNetwork: true, caCertificates: readFileSync(provider.certificateFile, 'utf8') })
    await ui.review('provider-new')
    await ui.press('submit')
    await ui.press('test')
    await ui.see('.findings li:has-text("Failed")', 'Client credentials')
    await ui.review('provider-test')
    await closeDialog(ui)
    await ui.fill({ clientSecret: provider.clientSecret, enabled: true })
    await ui.press('submit')
    await ui.see('.page-header .badge', 'Enabled')
    await ui.press('test-sign-in')
    await provider.logIn(ui.page, 'dana')
    await ui.see('dialog[open]:has-text("The test passed")', 'Sales, EMEA')
    await ui.review('provider-sign-in')
    await closeDialog(ui)
    await ui.review('provider')
    const [{ id }] = (await lab.identity('GET', '/v1/providers')).providers
    assert.deepEqual((await lab.identity('GET', `/v1/providers/${id}`)).settings.mappings, [{ value: 'Sales, EMEA', group: sales.id }])

    await ui.open('users', (await findUser('yamada')).id)
    await ui.press('link')
    await ui.confirm({ subject: 'yamada-1' })
    await ui.row('yamada-1')
    await ui.press('unlink')
    await ui.confirm()
    await ui.rowGone('yamada-1')
    await ui.open('providers')
    await ui.row('Example ID')
    await ui.review('providers')
    await ui.open('providers', id)
    await ui.press('delete')
    await ui.confirm()
    await ui.see('.empty', 'No identity providers')
  })

  await t.test('a SAML provider is set up by exchanging metadata files', { skip: needsTool('simplesamlphp') }, async (t) => {
    const provider = await startSimpleSaml(users)
    t.after(provider.stop)
    await ui.open('providers', 'saml')
    await ui.page.setInputFiles('[name=metadataFile]', provider.metadataFile)
    await ui.fill({ name: 'Example SAML', mailDomains: 'example.org' })
    await ui.press('submit')
    const [download] = await Promise.all([ui.page.waitForEvent('download'), ui.press('metadata')])
    provider.register(readFileSync(await download.path()))
    await ui.fill({ name: 'Renamed' })
    await ui.press('submit')
    await ui.see('h1', 'Renamed')
    await ui.review('provider-saml')
    await ui.press('test-sign-in')
    await provider.logIn(ui.page, 'dana')
    await ui.see('dialog[open]:has-text("The test passed")', 'dana@example.org')
    await closeDialog(ui)
  })

  await t.test('the URL and token of a SCIM directory provision a user', async () => {
    const provision = ([url, token], name) => post(`${url}/Users`, `Bearer ${token}`, 'application/scim+json', JSON.stringify({
      schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'], userName: `${name}@example.org`, displayName: name, emails: [{ value: `${name}@example.org`, primary: true }],
    }))
    await ui.open('directories', 'scim')
    await ui.fill({ name: 'Entra ID' })
    await ui.press('submit')
    const first = await readDialogValues(ui, 2)
    await ui.review('directory-scim')
    await closeDialog(ui)
    assert.equal(await provision(first, 'erin'), 201)
    await ui.press('replace-token')
    await ui.confirm()
    assert.deepEqual([await provision(await readDialogValues(ui, 2), 'finn'), await provision(first, 'gita')], [201, 401])
    await closeDialog(ui)
  })

  await t.test('an LDAP directory is tested and previewed, and mass removal needs confirmation', { skip: needsTool('slapd') }, async (t) => {
    t.after(await startLdap(join(lab.server.data, 'ldap')))
    await ui.open('directories', 'ldap')
    await openAdvanced()
    await ui.fill({ name: 'Head office', url: `ldap://127.0.0.1:${ldapPort}`, baseDn: 'dc=example', bindDn: 'cn=admin,dc=example', bindPassword: 'wrong', plaintext: true })
    await ui.review('directory-new')
    await ui.press('submit')
    await ui.press('test')
    await ui.see('.findings li:has-text("Failed")', 'Bind')
    await closeDialog(ui)
    await submitForm(ui, { bindPassword: 'secret' })
    await ui.press('dry-run')
    await ui.row('user7@example.org')
    await ui.review('directory-ldap')
    assert.equal(await findUser('user7'), undefined)
    await ui.press('sync')
    await ui.see('h2', 'Last synchronization')
    await openAdvanced()
    await submitForm(ui, { userFilter: '(uid=user0)' })
    await ui.press('sync')
    await ui.see('.callout', '7 users or groups')
    assert.equal((await findUser('user7')).state, 'active')
    await ui.press('confirm-removals')
    await ui.confirm()
    assert.equal((await findUser('user7')).state, 'disabled')
    await ui.open('directories')
    await ui.row('Head office')
    await ui.review('directories')
  })

  await t.test('a registered application gets a token until its secret is replaced', async () => {
    const tokenUrl = `${identityUrl}/oauth/token`
    const requestToken = ([id, secret]) =>
      post(tokenUrl, `Basic ${btoa(`${id}:${secret}`)}`, 'application/x-www-form-urlencoded', 'grant_type=client_credentials&scope=profile', { dpop: createProof(tokenUrl) })
    await ui.open('oauth')
    await ui.see('.copy code', identityUrl)
    await ui.press('register')
    await ui.see('dialog[open]')
    await ui.fill({ name: 'Room display', 'grantTypes.client_credentials': true, 'scopes.meetings': true, redirectUris: 'https://display.example.org/callback' })
    await ui.review('oauth-register')
    await ui.confirm()
    const first = await readDialogValues(ui, 2)
    await closeDialog(ui)
    assert.equal(await requestToken(first), 200)
    await ui.review('oauth')
    await ui.press(ui.page.getByRole('link', { name: 'Room display' }))
    await ui.press('edit')
    await ui.confirm({ 'scopes.directory': true })
    await ui.see('.details', 'Search the directory')
    await ui.review('oauth-client')
    await ui.press('replace-secret')
    await ui.confirm()
    assert.deepEqual([await requestToken(await readDialogValues(ui, 2)), await requestToken(first)], [200, 401])
    await closeDialog(ui)
    await ui.press('delete')
    await ui.confirm()
    await ui.see('.empty', 'No applications')
  })

  await t.test('second factors are reset, and the policy does not lock out its author', async () => {
    const bob = await lab.addUser('Bob Tanaka')
    const device = await Device.open(lab.browser, lab.server, bob.name)
    await device.account('signIn', bob.email, bob.password)
    const { flow, secret } = await device.account('callIdentity', 'POST', '/v1/me/factors/totp')
    await device.account('callIdentity', 'POST', '/v1/me/factors', { flow, code: computeTotp(secret), name: 'Phone' })
    const { id } = await findUser('bob')
    await ui.open('users', id)
    await ui.row('Authenticator app')
    await ui.review('user-factors')
    await ui.press('reset-factors')
    await ui.confirm()
    assert.deepEqual((await lab.identity('GET', `/v1/users/${id}/factors`)).factors, [])

    await ui.open('second-factors')
    await ui.fill({ required: 'everyone' })
    await ui.press('submit')
    await ui.see('[role=alert]', 'your own account first')
    await ui.review('second-factors')
    await ui.open('profile')
    await ui.press('add-totp')
    await ui.fill({ 'totp-code': computeTotp(await ui.page.getAttribute('[data-secret]', 'data-secret')) })
    await ui.press('submit')
    await ui.press('codes-saved')
    await ui.open('second-factors')
    await submitForm(ui, { required: 'administrators' })
    assert.equal((await lab.identity('GET', '/v1/second-factor-policy')).required, 'administrators')
  })
})
