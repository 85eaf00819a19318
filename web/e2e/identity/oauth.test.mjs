// OAuth 2.0 through the real binary, with the client library oauth4webapi and a user in Chromium.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHmac, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import * as oauth from 'oauth4webapi'
import { chromium, root, Server, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'

const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const redirectUri = `${siteOrigin}/callback`
const issuer = new URL('https://localhost:8445')
const server = new Server(`[server]\nurl = "https://localhost:8443"\nembedders = ["${siteOrigin}"]\n[identity]\nlisten = ":8445"\nurl = "${issuer.origin}"\n`)
const timeout = 240_000
let browser
let alice
let as // the discovered metadata

/** A fetch that trusts the self-signed certificate of the listener that it calls. */
const fetchWithRoots = (url, { method, headers, body }) => new Promise((resolve, reject) => {
  const ca = readFileSync(join(server.data, url.startsWith(issuer.origin) ? 'identity/https/cert.pem' : 'tls/cert.pem'))
  request(url, { method, headers, ca }, async (response) => {
    const content = Buffer.concat(await response.toArray())
    resolve(new Response(content.length ? content : null, { status: response.statusCode, headers: response.headers }))
  }).on('error', reject).end(body?.toString())
})
const transport = { [oauth.customFetch]: fetchWithRoots }

const ctl = (...args) => String(execFileSync(server.binary, ['ctl', '-data', server.data, ...args]))

/** Repeats a request once if the server asks for a DPoP nonce. */
const withNonce = (send) => send().catch((e) => (oauth.isDPoPNonceError(e) ? send() : Promise.reject(e)))

/** Registers a client, and returns it with a DPoP key. */
async function register(name, flags, algorithm = 'ES256') {
  const printed = ctl('oauth', 'create', name, ...flags.split(' '))
  const client = { client_id: /client ID\s+(\S+)/.exec(printed)[1] }
  const secret = /client secret\s+(\S+)/.exec(printed)?.[1]
  const options = { ...transport, DPoP: oauth.DPoP(client, await oauth.generateKeyPair(algorithm)) }
  return { client, secret, options, auth: secret ? oauth.ClientSecretBasic(secret) : oauth.None() }
}

/** Calls an API, and returns the status with the body or the challenge. */
async function call({ options }, tokens, method, url, body) {
  try {
    const headers = new Headers(body ? { 'content-type': 'application/json' } : {})
    const response = await withNonce(() => oauth.protectedResourceRequest(tokens.access_token, method, new URL(url), headers, body && JSON.stringify(body), options))
    return { status: response.status, body: await response.json() }
  } catch (e) {
    if (!(e instanceof oauth.WWWAuthenticateChallengeError)) throw e
    return { status: e.status, error: e.cause[0].parameters.error }
  }
}
const insufficient = { status: 403, error: 'insufficient_scope' }
const meetings = `${server.url}/api/v1/meetings`
const spaces = `${server.url}/api/v1/messaging/spaces`
const me = `${issuer.origin}/v1/me`

async function openAuthorization({ client }, page, parameters) {
  const verifier = oauth.generateRandomCodeVerifier()
  const state = oauth.generateRandomState()
  const query = new URLSearchParams({
    client_id: client.client_id, redirect_uri: redirectUri, response_type: 'code', state,
    code_challenge: await oauth.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256', ...parameters,
  })
  await page.goto(`${as.authorization_endpoint}?${query}`)
  return { verifier, state }
}

async function decide({ client }, user, action, state) {
  await user.page.locator(`[data-action=${action}]`).press('Enter')
  await user.page.waitForURL(`${redirectUri}?*`)
  return oauth.validateAuthResponse(as, client, new URL(user.page.url()), state)
}

async function capture(user, name) {
  await user.audit()
  mkdirSync(join(root, 'web/e2e/out'), { recursive: true })
  await user.page.screenshot({ path: join(root, `web/e2e/out/oauth-${name}.png`), animations: 'disabled' })
}

function signAssertion({ client, secret }, claims) {
  const iat = Date.now() / 1000
  const signed = [{ alg: 'HS256' }, { iss: client.client_id, aud: issuer.origin, sub: 'customer-7', name: 'Kenji Sato', iat, exp: iat + 120, jti: randomUUID(), ...claims }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`
}

before(async () => {
  await server.start()
  browser = await chromium()
  alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  as = await oauth.processDiscoveryResponse(issuer, await oauth.discoveryRequest(issuer, { algorithm: 'oauth2', ...transport }))
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('authorization code: sign-in, consent, API calls, refresh and revocation (I2)', { timeout }, async () => {
  const app = await register('Calendar Sync', `-scope profile,meetings,messages:read -redirect-uri ${redirectUri} -owner ${alice.email}`)
  const laptop = await Device.open(browser, server, 'Alice Moreau')
  const requested = []
  laptop.page.on('request', (r) => r.url().startsWith(server.url) && requested.push(r.url().split('#')[0] + (r.postData() ?? '')))
  const { verifier, state } = await openAuthorization(app, laptop.page, { scope: 'profile meetings', dpop_jkt: await app.options.DPoP.calculateThumbprint() })
  await laptop.signIn()
  await laptop.see('h1', 'Allow Calendar Sync to use your account?')
  assert.deepEqual(await laptop.page.locator('[data-scope]').evaluateAll((rows) => rows.map((row) => row.dataset.scope)), ['profile', 'meetings'])
  await capture(laptop, 'consent')
  const callback = await decide(app, laptop, 'approve', state)
  for (const secret of [state, callback.get('code')]) assert.ok(!requested.join().includes(secret), 'the appliance has seen the request or the code')

  const redeem = () => withNonce(async () => oauth.processAuthorizationCodeResponse(as, app.client,
    await oauth.authorizationCodeGrantRequest(as, app.client, app.auth, callback, redirectUri, verifier, app.options)))
  const refresh = (tokens) => withNonce(async () => oauth.processRefreshTokenResponse(as, app.client,
    await oauth.refreshTokenGrantRequest(as, app.client, app.auth, tokens.refresh_token, app.options)))
  const first = await redeem()
  assert.deepEqual([first.token_type, first.scope, first.kms_token], ['dpop', 'profile meetings', undefined])
  const tokens = await refresh(first)
  assert.notEqual(tokens.refresh_token, first.refresh_token)
  assert.equal((await call(app, tokens, 'GET', me)).body.email, alice.email)
  assert.match((await call(app, tokens, 'POST', meetings, {})).body.url, /\/m\//)
  assert.equal((await call(app, tokens, 'POST', meetings, { personal: true })).status, 403)
  assert.deepEqual(await call(app, tokens, 'GET', spaces), insufficient)
  assert.deepEqual(await call(app, tokens, 'GET', `${issuer.origin}/v1/users`), insufficient) // although Alice is an administrator

  await oauth.processRevocationResponse(await oauth.revocationRequest(as, app.client, app.auth, tokens.refresh_token, transport))
  await until('the appliance refuses the token', async () => (await call(app, tokens, 'POST', meetings, {})).status === 401)
  await assert.rejects(refresh(tokens), { error: 'invalid_grant' })
  await assert.rejects(redeem(), { error: 'invalid_grant' })
  assert.match(ctl('audit', '-limit', '1000'), /authorization code was already used/)

  const denied = await openAuthorization(app, laptop.page, {})
  await assert.rejects(decide(app, laptop, 'deny', denied.state), { error: 'access_denied' })
  const plain = await openAuthorization(app, laptop.page, { code_challenge_method: 'plain' })
  await laptop.see('.problem', 'sent an invalid request')
  await assert.rejects(decide(app, laptop, 'deny', plain.state), { error: 'invalid_request' })
  await openAuthorization(app, laptop.page, { redirect_uri: `${siteOrigin}/elsewhere` })
  await laptop.see('.problem', 'has not registered')
  assert.equal(await laptop.page.locator('.consent button').count(), 0)
  assert.deepEqual(laptop.errors, [])
})

test('device flow in Japanese, and revocation on the account page (I2)', { timeout }, async () => {
  const app = await register('会議室ディスプレイ', '-public -grant device_code -scope directory,messages:read,messages:write', 'Ed25519')
  const device = await oauth.processDeviceAuthorizationResponse(as, app.client, await oauth.deviceAuthorizationRequest(as, app.client, app.auth, {}, transport))
  const poll = () => withNonce(async () => oauth.processDeviceCodeResponse(as, app.client,
    await oauth.deviceCodeGrantRequest(as, app.client, app.auth, device.device_code, app.options)))
  await assert.rejects(poll(), { error: 'authorization_pending' })

  await alice.page.goto(device.verification_uri_complete)
  assert.equal(await alice.page.inputValue('#user-code'), device.user_code)
  await alice.page.goto(`${device.verification_uri}?lang=ja`)
  await alice.page.fill('#user-code', 'AAAA-AAAA')
  await alice.page.keyboard.press('Enter')
  await alice.see('.problem', 'コードが正しくない')
  await capture(alice, 'code-ja')
  await alice.page.fill('#user-code', device.user_code.toLowerCase().replace('-', ' '))
  await alice.page.keyboard.press('Enter')
  await alice.see('.consent-code', device.user_code)
  await capture(alice, 'device-ja')
  await alice.click('approve')
  await alice.see('h1', 'と連携しました')

  const tokens = await poll()
  assert.equal((await call(app, tokens, 'GET', spaces)).status, 200)
  assert.equal((await call(app, tokens, 'GET', `${issuer.origin}/v1/directory?search=alice`)).body.entries[0].name, alice.name)
  assert.deepEqual(await call(app, tokens, 'POST', meetings, {}), insufficient)

  await alice.page.goto(`${server.url}/account?lang=en`)
  await (await alice.see('.applications > li', '会議室ディスプレイ')).scrollIntoViewIfNeeded()
  await capture(alice, 'applications')
  await alice.click('revoke')
  await until('the appliance refuses the token', async () => (await call(app, tokens, 'GET', spaces)).status === 401)
})

test('client credentials act as a bot until the client is denied (I2)', { timeout }, async () => {
  const app = await register('Reminders', `-grant client_credentials -scope profile,messages:read -owner ${alice.email}`)
  const obtain = (auth) => withNonce(async () => oauth.processClientCredentialsResponse(as, app.client,
    await oauth.clientCredentialsGrantRequest(as, app.client, auth, {}, app.options)))
  await assert.rejects(obtain(oauth.ClientSecretPost('wrong')), { error: 'invalid_client' })
  const tokens = await obtain(oauth.ClientSecretPost(app.secret))
  assert.equal(tokens.refresh_token, undefined)
  assert.match((await call(app, tokens, 'GET', me)).body.id, /^b_/)
  assert.equal((await call(app, tokens, 'GET', spaces)).status, 200)
  ctl('oauth', 'deny', app.client.client_id)
  await until('the appliance refuses the token', async () => (await call(app, tokens, 'GET', spaces)).status === 401)
  await assert.rejects(obtain(app.auth), { error: 'unauthorized_client' })
})

test('signed sign-in at the token endpoint and in the SDK (I7)', { timeout }, async () => {
  const app = await register('Support Portal', '-grant signed_sign_in -scope profile,directory,meetings,messages:read,messages:write')
  const redeem = (assertion) => withNonce(async () => oauth.processGenericTokenEndpointResponse(as, app.client,
    await oauth.genericTokenEndpointRequest(as, app.client, app.auth, 'urn:ietf:params:oauth:grant-type:jwt-bearer', { assertion }, app.options)))
  const assertion = signAssertion(app)
  const tokens = await redeem(assertion)
  const user = (await call(app, tokens, 'GET', me)).body
  assert.deepEqual([user.name, user.roles], ['Kenji Sato', ['member']])
  const { room } = (await call(app, tokens, 'POST', meetings, {})).body
  assert.ok((await call(app, tokens, 'POST', `${meetings}/${room}/token`, {})).body.token)
  for (const refused of [assertion, signAssertion(app, { iat: Date.now() / 1000 - 600 }), signAssertion({ ...app, secret: 'x'.repeat(43) })]) {
    await assert.rejects(redeem(refused), { error: 'invalid_grant' })
  }

  await alice.page.goto(`${server.url}/messages?lang=en`)
  await alice.createGroup('Ticket 42', ['Kenji Sato'])
  const { page } = await browser.person('SDK', siteOrigin, { tone: 440, hue: 200 })
  await page.evaluate(async (options) => {
    const { connectSignedUser } = await import(`${options.server}/sdk/v1/sotto.js`)
    const client = await connectSignedUser(options)
    client.on('message', (space, { content }, isNew) => {
      if (isNew && content?.text === 'How can I help?') void client.send(space, { text: 'My order is late.' })
    })
  }, { server: server.url, assertion: signAssertion(app) })
  await alice.send('How can I help?')
  await alice.row('My order is late.')
})
