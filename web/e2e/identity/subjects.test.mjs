// An address that passes to another person does not take the account with it: SimpleSAMLphp and oidc-provider.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { inflateRawSync } from 'node:zlib'
import { ConsoleLab } from '../console/console.mjs'
import { until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { startOidcProvider, startSimpleSaml } from './providers.mjs'
import { needsTool } from '../lab/require.mjs'

const timeout = 600_000
const skip = needsTool('simplesamlphp')
const objectId = 'http://schemas.microsoft.com/identity/claims/objectidentifier'
const person = (local, id) => ({ email: `${local}@example.org`, name: local, ...id && { [objectId]: id } })
const samlUsers = {
  first: person('Old.Name', 'person-1'), lower: person('old.name', 'person-1'), renamed: person('New.Name', 'person-1'), heir: person('Old.Name', 'person-2'),
  bare: person('bare'), kim: person('Kim', 'person-3'), kimLower: person('kim', 'person-3'), kimHeir: person('Kim', 'person-4'),
}
let lab
let saml
let oidc
let request // the last AuthnRequest

const sso = (...args) => lab.run('ctl', 'sso', ...args)
const runDoctor = () => lab.run('doctor').catch((e) => e.stdout)
const readSignIns = async () => (await lab.identity('GET', '/v1/audit?order=newest&limit=500')).rows
  .filter(({ event, reason }) => event === 'sso.sign-in' || event === 'account.link' && reason)

/** Returns the ID of the account, or the reason of the refusal. */
async function signIn(provider, username, domain = 'example.org') {
  const earlier = (await readSignIns()).length
  const { page } = await Device.open(lab.browser, lab.server, username, '/sign-in')
  page.on('request', (r) => {
    const encoded = new URL(r.url()).searchParams.get('SAMLRequest')
    if (encoded) request = inflateRawSync(Buffer.from(encoded, 'base64')).toString()
  })
  await page.fill('#email', `anyone@${domain}`)
  await page.keyboard.press('Enter')
  await provider.logIn(page, username)
  const [record] = await until('the sign-in is audited', () => readSignIns().then((rows) => rows.length > earlier && rows))
  if (/subject is an email address/.test(record.reason)) await page.getByText('identifies you only by your email address').waitFor()
  await page.context().close()
  return record.reason || record.actor
}

before(async () => { lab = await ConsoleLab.start() }, { timeout })
after(() => Promise.all([saml?.stop(), oidc?.stop(), lab?.stop()]))

// Row I1.
test('a new SAML provider whose NameID is the address identifies users by their object ID', { timeout, skip }, async () => {
  // Like many providers, it fills any format with the address.
  const formats = ['urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress', 'urn:oasis:names:tc:SAML:2.0:nameid-format:persistent']
  saml = await startSimpleSaml(samlUsers, { authproc: formats.map((Format) => ({ class: 'saml:AttributeNameID', attribute: 'mail', Format })) })
  await sso('add', 'S', '--metadata', saml.metadataFile, '--mail-domain', 'example.org', '--origin', lab.server.url, '--origin', new URL(lab.url).origin, '--create-accounts', '--enabled', '--private-network')
  saml.register(await sso('metadata', 'S'), { NameIDFormat: formats[0] })
  const account = await signIn(saml, 'first')
  assert.match(account, /^u_/)
  assert.match(request, /nameid-format:persistent/)
  assert.equal(await signIn(saml, 'lower'), account)
  assert.equal(await signIn(saml, 'renamed'), account)
  const heir = await signIn(saml, 'heir')
  assert.ok(heir.startsWith('u_') && heir !== account, heir)
  assert.match(await signIn(saml, 'bare'), /subject is an email address/)
  assert.doesNotMatch(await sso('test', 'S'), /subject/)
})

test('a provider of an earlier release keeps its users, is reported, and migrates each user once', { timeout, skip }, async () => {
  const storeAsReleased = () => execFileSync('sqlite3', ['-cmd', '.timeout 30000', join(lab.server.data, 'identity/identity.db'), `
    UPDATE id_provider SET revision = revision + 1, settings = json_remove(settings, '$.allowAddressSubject', '$.saml.nameIdFormat');
    DELETE FROM id_link WHERE claim <> 'NameID'; UPDATE id_link SET claim = ''`])
  storeAsReleased()
  const account = await signIn(saml, 'kim')
  assert.match(account, /^u_/)
  assert.doesNotMatch(request, /persistent/)
  storeAsReleased()
  await sso('set', 'S', '--metadata', saml.metadataFile)
  assert.equal(await signIn(saml, 'kim'), account)
  assert.doesNotMatch(request, /persistent/)

  assert.match(await sso('test', 'S'), /warning +subject +the subject is an email address/)
  assert.match(await runDoctor(), /single sign-on.*the subject is an email address/)
  const ui = await lab.signIn()
  await ui.open('providers', (await lab.identity('GET', '/v1/providers')).providers[0].id)
  await ui.action('test-sign-in').click()
  await saml.logIn(ui.page, 'kim')
  await ui.see('dialog[open]', `the provider sends ${objectId}`)
  assert.ok(await ui.page.isChecked('[name=allowAddressSubject]'))
  await ui.page.close()

  await sso('set', 'S', '--claim', `subject=${objectId}`)
  assert.match(await sso('test', 'S'), /until their next sign-in \(1\)/)
  assert.equal(await signIn(saml, 'kimLower'), account)
  assert.match(await signIn(saml, 'kimHeir'), /not linked/)
  assert.match(await sso('links', account), /"person-3"/)
  assert.doesNotMatch(await runDoctor(), /single sign-on/)
})

test('with OIDC an address needs the flag, and migrates although only UserInfo has it', { timeout }, async () => {
  const mia = { email: 'mia@example.net', name: 'Mia' }
  oidc = await startOidcProvider({ mia, heir: mia, [mia.email]: { email: 'other@example.net', name: 'Other' } }, [`${lab.server.url}/sign-in/callback`])
  const add = ['add', 'O', '--issuer', oidc.issuer, '--client-id', oidc.clientId, '--client-secret-file', oidc.secretFile, '--ca-file', oidc.certificateFile, '--private-network',
    '--mail-domain', 'example.net', '--origin', lab.server.url, '--create-accounts', '--enabled', '--claim', 'subject=email']
  await assert.rejects(sso(...add), /email is an address/)
  await sso(...add, '--allow-address-subject')
  const account = await signIn(oidc, 'mia', 'example.net')
  assert.match(account, /^u_/)
  await sso('set', 'O', '--claim', 'subject=sub')
  assert.match(await signIn(oidc, mia.email, 'example.net'), /linked already/, 'the same value in another claim')
  assert.equal(await signIn(oidc, 'mia', 'example.net'), account)
  assert.match(await signIn(oidc, 'heir', 'example.net'), /not linked/)
})
