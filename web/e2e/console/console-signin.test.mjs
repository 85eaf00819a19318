// The console's first-run guide, its sign-in methods, roles and the idle timeout.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { readSecret } from './consolesteps.mjs'
import { startOidcProvider } from '../identity/providers.mjs'
import { readTotpKey, totp } from '../identity/totp.mjs'

const options = { timeout: 240_000 }
let lab
let ui
let recoveryCodes

before(async () => {
  lab = await ConsoleLab.start({ config: '[identity]\ndomain = "example.org"\n[kms]\ndomain = "example.org"\n', claim: false })
}, options)

after(() => lab?.stop())

async function submit(page, values) {
  await page.fill(values)
  await page.press('submit')
}

async function signOut(page) {
  await page.press('sign-out')
  await page.see('h1', 'Sign in')
}

test('the first-run guide creates the administrator, adds a second factor and shows what doctor wants (AD1)', options, async () => {
  const code = await lab.claimCode()
  ui = await lab.open()
  await ui.see('h1', 'Welcome to Sotto')
  await ui.review('first-run')
  await submit(ui, { ...administrator, code: `${code}x` })
  await ui.see('[role=alert]', 'This code is invalid')
  await submit(ui, { code })

  await ui.see('.card', /second factor.*To do/)
  const { findings } = await lab.admin('GET', '/admin/v1/doctor')
  await ui.see('.callout', findings.find(({ status }) => status !== 'ok').check)
  await ui.review('setup')
  await ui.press('add-totp')
  const secret = await readTotpKey(ui)
  await ui.review('totp-key')
  await submit(ui, { 'totp-code': totp(secret) })
  recoveryCodes = (await ui.download('download-codes')).content.toString().trim().split('\n')
  await ui.press('codes-saved')
  await ui.see('.card', /second factor.*Done/)

  await ui.see('.card', /Invite a colleague.*To do/)
  await ui.press('invite')
  await ui.fill({ email: 'colleague@example.org' })
  await ui.press(ui.action('submit', ui.page.locator('dialog[open]')))
  assert.match(await readSecret(ui), /\/sign-up#email=colleague/)
  await ui.see('.card', /Invite a colleague.*Done/)
  const [application] = await Promise.all([ui.page.context().waitForEvent('page'), ui.press('open-application')])
  await application.waitForSelector('a[href^="/sign-in"]')
  await application.close()

  await signOut(ui)
  await ui.review('sign-in')
  await ui.enterPassword({ ...administrator, password: 'not the password' })
  await ui.see('[role=alert]', 'Incorrect email address or password')
  await ui.enterPassword(administrator)
  await ui.see('h1', 'Two-factor authentication')
  await submit(ui, { 'totp-code': totp(secret, 5) })
  await ui.see('[role=alert]', /This code is incorrect.*Try a new code/)
  await ui.review('second-step')
  await submit(ui, { 'totp-code': totp(secret, 1) })
  await ui.see('.principal', administrator.name)
})

test('a recovery code and a passkey sign in', options, async () => {
  const devtools = await ui.page.context().newCDPSession(ui.page)
  await devtools.send('WebAuthn.enable')
  await devtools.send('WebAuthn.addVirtualAuthenticator', { options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true } })
  await signOut(ui)
  await ui.enterPassword(administrator)
  await ui.press('restart')
  await ui.enterPassword(administrator)
  await ui.press('use-recovery')
  await ui.see('label', 'Recovery code')
  await submit(ui, { 'recovery-code': recoveryCodes[0] })
  await ui.see('.workspace')
  await ui.open('profile')
  await ui.see('[data-factor=recovery]', `${recoveryCodes.length - 1} left`)
  await ui.press('add-passkey')
  await ui.see('[data-factor=passkey]', 'Passkey')
  await ui.review('profile')

  await signOut(ui)
  await ui.press('passkey-sign-in')
  await ui.see('.principal', administrator.name)
  await ui.page.reload()
  await ui.see('[data-factor=passkey]', 'Passkey')
})

test('a change that needs a recent sign-in asks for the password and is then repeated', options, async () => {
  // The test cannot wait for the sign-in to age, so it refuses the first request in the worker's place.
  await ui.page.evaluate(() => {
    const { postMessage } = Worker.prototype
    Worker.prototype.postMessage = function (request) {
      if (request.args[1] !== '/v1/me/recovery-codes') return postMessage.call(this, request)
      Worker.prototype.postMessage = postMessage
      this.onmessage({ data: { id: request.id, failure: { code: 'reauthentication_required' } } })
    }
  })
  await ui.press('replace-codes')
  await ui.see('[data-action=cancel-factor]:focus')
  await ui.press('confirm-factor')
  await ui.see('#factor-password:focus')
  await submit(ui, { 'factor-password': 'not the password' })
  await ui.see('.factors .problem', 'password is incorrect')
  await ui.review('reauthentication')
  await submit(ui, { 'factor-password': administrator.password })
  await ui.press('codes-saved')
  await ui.see('[data-factor=recovery]', `${recoveryCodes.length} left`)
})

test('an OIDC provider signs in, and the console returns to its page', options, async (t) => {
  const { origin } = new URL(lab.url)
  const provider = await startOidcProvider({ sam: { email: 'sam@example.org', name: 'Sam Okafor', groups: ['auditors'] } }, [`${origin}/sign-in/callback`])
  t.after(() => provider.stop())
  const { issuer, clientId, clientSecret, certificateFile } = provider
  await lab.identity('POST', '/v1/providers', {
    name: 'Example SSO', enabled: true, mailDomains: ['example.org'], origins: [origin], createAccounts: true, privateNetwork: true, trustSecondFactor: true,
    caCertificates: readFileSync(certificateFile, 'utf8'), oidc: { issuer, clientId, clientSecret, scopes: ['groups'] }, mappings: [{ value: 'auditors', role: 'compliance' }],
  })
  const sam = await lab.open()
  t.after(() => sam.page.close())
  await sam.page.goto(`${lab.url}#/audit`)
  await sam.fill({ email: 'sam@elsewhere.example' })
  await sam.page.keyboard.press('Enter')
  await sam.see('#password-help', 'required')
  assert.equal(await sam.action('sso-sign-in').count(), 0)
  await sam.fill({ email: 'sam@example.org' })
  await sam.see('[data-action=sso-sign-in]', 'Continue with Example SSO')
  await sam.review('sso')
  await sam.press('sso-sign-in')
  await provider.logIn(sam.page, 'sam')
  await sam.see('main[data-page=audit] h1')
  assert.equal(sam.page.url(), `${lab.url}#/audit`)

  await sam.page.goto(`${lab.url}#/nodes`)
  await sam.see('.empty', 'This page is not available')
})

test('an administrator whom the policy obliges enrolls during sign-in', options, async (t) => {
  const user = await lab.addUser('Olga Brandt', ['admin'])
  await lab.identity('PUT', '/v1/second-factor-policy?organisation=example.org', { required: 'administrators' })
  const olga = await lab.open()
  t.after(() => olga.page.close())
  await olga.enterPassword(user)
  await olga.see('.factor-step', 'requires a second step')
  await olga.press('add-totp')
  await submit(olga, { 'totp-code': totp(await readTotpKey(olga)) })
  await olga.see('h1', 'Save your recovery codes')
  await olga.review('recovery-codes')
  await olga.press('codes-saved')
  await olga.see('.principal', user.name)
})

// Row DV3.
test('an admin token works on a phone, and is forgotten when idle', options, async () => {
  const phone = await lab.open({ viewport: { width: 390, height: 800 }, prepare: (page) => page.clock.install() })
  await phone.enterToken('sat_wrong')
  await phone.see('[role=alert]', 'Authentication failed')
  await phone.enterToken(lab.server.token)
  await phone.press(await phone.see('.navigation-toggle'))
  assert.equal(await phone.page.locator('.sidebar a[href="#/users"]').count(), 0)
  await phone.navigate('audit')
  await phone.row('Refused')
  await phone.review('phone')

  await phone.page.clock.fastForward('14:10')
  await phone.see('.idle-warning')
  await phone.page.clock.fastForward('01:00')
  await phone.see('.callout', 'period of inactivity')
  assert.equal(await phone.page.evaluate(() => sessionStorage.getItem('sotto.console.token')), null)
})
