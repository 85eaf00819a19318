// A draining relay redirects browsers to another one (RFC 8489 §10).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash, createHmac, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { binary, chromium, firefox, spawnWatched, until } from '../../lab/index.ts'
import { unless } from '../../suites.mjs'

const [first, second] = ['198.18.9.1', '198.18.9.2'] // Chromium follows no redirect to a loopback address
const secret = 'a-secret-for-this-case-only'
const scratch = mkdtempSync(join(tmpdir(), 'sotto-redirect-'))
const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(scratch, name))
const relays = []
let browser
let person

/** Starts a relay, and returns a function that runs `ctl turn` on it. */
async function startRelay(address, keys) {
  const [config, data] = [join(scratch, `${address}.toml`), join(scratch, address)]
  writeFileSync(config, `[server]\nadmin_listen = "127.0.0.1:0"\n[tls]\ncert_file = "${cert}"\nkey_file = "${key}"\n` +
    `[turn]\nlisten = "${address}:3478"\ntls_listen = "${address}:5349"\nrelay_addresses = ["${address}"]\nengine = "batch"\nusers = ["bob:a password"]\n${keys}`)
  const child = spawnWatched(binary, ['turn', '--admin', '--config', config, '--data', data], { stdio: ['ignore', 'ignore', 'pipe'] })
  relays.push({ child, exited: once(child, 'exit') })
  let log = ''
  child.stderr.on('data', (text) => { log += text })
  await until('the relay serves', () => log.includes('msg=serving') || child.exitCode !== null)
  assert.equal(child.exitCode, null, log)
  return (...args) => execFileSync(binary, ['ctl', '--config', config, '--data', data, 'turn', ...args], { encoding: 'utf8' })
}

before(async () => {
  // Chromium discards a TCP connection whose source is not the address of its network interface.
  const own = Object.values(networkInterfaces()).flat().find(({ family, internal }) => family === 'IPv4' && !internal).address
  for (const address of [first, second]) {
    execFileSync('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
    execFileSync('ip', ['route', 'replace', 'local', address, 'dev', 'lo', 'table', 'local', 'src', own])
  }
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2', '-subj', '/CN=turn.test',
    '-addext', `subjectAltName=DNS:turn.test,IP:${first},IP:${second}`, '-keyout', key, '-out', cert], { stdio: 'ignore' })
  // The alternate is in the middle of a rotation of its secrets.
  await startRelay(second, `secrets = ["only-the-alternate-has-this", "${secret}"]\n`)
  const ctl = await startRelay(first, `secrets = ["${secret}"]\nalternate_servers = ["${first}:3478", "${second}:3478"]\ntls_alternate_servers = ["${second}:5349#turn.test"]\n`)
  ctl('drain', '--wait')
  const spki = createHash('sha256').update(new X509Certificate(readFileSync(cert)).publicKey.export({ type: 'spki', format: 'der' })).digest('base64')
  browser = await chromium({ more: [`--ignore-certificate-errors-spki-list=${spki}`, '--no-proxy-server'] })
  person = await browser.person('Ann', 'about:blank', { tone: 523, hue: 0 })
}, { timeout: 120_000 })

after(async () => {
  await browser?.close()
  for (const { child } of relays) child.kill()
  await Promise.all(relays.map(({ exited }) => exited))
  rmSync(scratch, { recursive: true })
})

/** Runs in the page: sends a message between two relay-only connections, and returns it with their candidates. */
async function callThroughRelay(server) {
  const peers = [0, 1].map(() => new RTCPeerConnection({ iceServers: [server], iceTransportPolicy: 'relay' }))
  const gather = async (pc) => {
    await pc.setLocalDescription()
    while (pc.iceGatheringState !== 'complete') await new Promise((resolve) => pc.addEventListener('icegatheringstatechange', resolve, { once: true }))
    const addresses = [...pc.localDescription.sdp.matchAll(/ (\S+) \d+ typ relay/g)].map((match) => match[1])
    if (addresses.length === 0) throw new Error('no relayed candidate')
    return addresses
  }
  const channels = peers.map((pc) => pc.createDataChannel('', { negotiated: true, id: 0 }))
  channels[0].onopen = () => channels[0].send('hello')
  const received = new Promise((resolve) => { channels[1].onmessage = ({ data }) => resolve(data) })
  const offered = await gather(peers[0])
  await peers[1].setRemoteDescription(peers[0].localDescription)
  const answered = await gather(peers[1])
  await peers[0].setRemoteDescription(peers[1].localDescription)
  const result = { message: await received, addresses: [...new Set([...offered, ...answered])] }
  for (const pc of peers) pc.close()
  return result
}

const username = `${Math.floor(Date.now() / 1000) + 3600}:ann`
const credentials = {
  'a shared secret': { username, credential: createHmac('sha1', secret).update(username).digest('base64') },
  'a static user': { username: 'bob', credential: 'a password' },
}
const transports = { UDP: `turn:${first}:3478?transport=udp`, TCP: `turn:${first}:3478?transport=tcp`, TLS: `turns:${first}:5349?transport=tcp` }
for (const [transport, urls] of Object.entries(transports)) {
  for (const [kind, pair] of Object.entries(credentials)) {
    test(`Chromium follows a redirect over ${transport}, with ${kind}`, { timeout: 90_000 }, async () => {
      assert.deepEqual(await person.do(callThroughRelay, { urls, ...pair }), { message: 'hello', addresses: [second] })
    })
  }
}

test('Firefox follows a redirect over UDP', { skip: unless('browsers'), timeout: 180_000 }, async () => {
  const other = await firefox()
  try {
    const page = await other.newPage()
    assert.deepEqual(await page.evaluate(callThroughRelay, { urls: transports.UDP, ...credentials['a shared secret'] }), { message: 'hello', addresses: [second] })
  } finally {
    await other.close()
  }
})
