// A push service on loopback. It verifies the VAPID token with Node's crypto, and decrypts with http_ece.
// Like Google's, it delivers a device 20 messages with a topic, and then one in three minutes.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createECDH, randomBytes, verify } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decrypt } from 'http_ece'
import { until } from '../lab/index.ts'

const directory = mkdtempSync(join(tmpdir(), 'sotto-push-'))
process.on('exit', () => rmSync(directory, { recursive: true }))
const [keyFile, certificateFile] = ['key.pem', 'certificate.pem'].map((name) => join(directory, name))
execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=push', '-addext', 'subjectAltName=IP:127.0.0.1',
  '-keyout', keyFile, '-out', certificateFile], { stdio: 'ignore' })

export const requests = []
/** The requests that were accepted beyond the allowance. They are never delivered. */
export const throttled = []
const allowances = new Map()

function takeAllowance(path) {
  const [burst, refillMs, now] = [20, 180_000, Date.now()]
  const { tokens, at } = allowances.get(path) ?? { tokens: burst, at: now }
  const available = Math.min(burst, tokens + (now - at) / refillMs)
  allowances.set(path, { tokens: available >= 1 ? available - 1 : available, at: now })
  return available >= 1
}

const service = createServer({ key: readFileSync(keyFile), cert: readFileSync(certificateFile) }, async (request, response) => {
  const message = { path: request.url, headers: request.headers, body: Buffer.concat(await request.toArray()) }
  const list = request.headers.topic === undefined || takeAllowance(request.url) ? requests : throttled
  list.push(message)
  response.writeHead(201).end()
}).listen(0, '127.0.0.1').unref()
await once(service, 'listening')
export const serviceOrigin = `https://127.0.0.1:${service.address().port}`
/** Keys of the section `[messaging]`. */
export const pushSettings = `egress_networks = ["127.0.0.1"]\negress_roots_file = "${certificateFile}"\npush_contact = "mailto:ops@example.org"\n`
const userAgentKey = createECDH('prime256v1')
export const keys = { p256dh: userAgentKey.generateKeys('base64url'), auth: randomBytes(16).toString('base64url') }

/** Chromium subscribes only with its vendor's service, so this returns a subscription of the mock. */
export function replacePushService(subscription) {
  PushManager.prototype.subscribe = async function ({ applicationServerKey }) {
    window.subscribedScope = (await navigator.serviceWorker.getRegistrations()).find(({ pushManager }) => pushManager === this).scope
    window.applicationServerKey = [...applicationServerKey]
    return { toJSON: () => subscription }
  }
}

export async function subscribe(device, path) {
  await device.page.evaluate(replacePushService, { endpoint: serviceOrigin + path, keys })
  await device.page.context().grantPermissions(['notifications'])
  await device.click('options')
  await Promise.all([device.page.waitForResponse((r) => r.url().endsWith('/push/subscription') && r.ok()), device.click('push-on')])
  return Buffer.from(await device.page.evaluate(() => window.applicationServerKey))
}

/** Waits for the next request, verifies it, and returns its path and plaintext. */
export async function receive(serverKey, ttl = '86400') {
  const { path, headers, body } = await until('a push message', () => requests.shift())
  const [, signed, claims, signature, key] = /^vapid t=([\w-]+\.([\w-]+))\.([\w-]+), k=([\w-]+)$/.exec(headers.authorization)
  assert.equal(key, serverKey.toString('base64url'))
  const jwk = { kty: 'EC', crv: 'P-256', x: serverKey.subarray(1, 33).toString('base64url'), y: serverKey.subarray(33).toString('base64url') }
  assert.ok(verify('sha256', Buffer.from(signed), { key: jwk, format: 'jwk', dsaEncoding: 'ieee-p1363' }, Buffer.from(signature, 'base64url')))
  const { aud, sub, exp } = JSON.parse(Buffer.from(claims, 'base64url'))
  assert.deepEqual([aud, sub, headers['content-encoding'], headers.ttl], [serviceOrigin, 'mailto:ops@example.org', 'aes128gcm', ttl])
  assert.ok(exp > Date.now() / 1000 && exp < Date.now() / 1000 + 86400)
  assert.equal(headers.urgency, 'high')
  if (headers.topic !== undefined) assert.match(headers.topic, /^[\w-]{32}$/)
  return { path, plaintext: String(decrypt(body, { version: 'aes128gcm', privateKey: userAgentKey, authSecret: keys.auth })) }
}
