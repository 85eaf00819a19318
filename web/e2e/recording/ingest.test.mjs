// Row C7: real WHIP and RTMP encoders publish through the streaming connector, and the meeting stays end-to-end encrypted.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { aiortc, ffmpeg, gstreamer, sine, stubUpnp } from '../core/media/encoders.mjs'
import { chromium, pictures, Server, until } from '../lab/index.ts'
import { needsTool } from '../lab/require.mjs'
import { unless } from '../suites.mjs'

const timeout = 240_000
const dir = mkdtempSync(join(tmpdir(), 'sotto-ingest-'))
const [certificate, key] = ['cert.pem', 'key.pem'].map((name) => join(dir, name))
const server = new Server(`[streaming]\ningest_listen = ":1935"\ningest_cert_file = "${certificate}"\ningest_key_file = "${key}"\n`)
const children = []
let browser
let host
let room
let token

before(async () => {
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-noenc', '-subj', '/CN=localhost', '-out', certificate, '-keyout', key], { stdio: 'ignore' })
  for (const path of [dir, key, server.data]) chmodSync(path, 0o755)
  mkdirSync(pictures, { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  await approveConnector(server, 'streaming', join(server.data, 'streaming/service.key'))
  host = await browser.person('Hana', `${server.url}/?lang=en&name=Hana&camera=off`, { tone: 440, hue: 20, width: 320, height: 180 })
  await host.page.click('[data-action=new]')
  await host.page.click('[data-action=join]')
  await until('an encrypted meeting', async () => (await host.encryption()).mode === 'encrypted')
  await host.do(() => setInterval(() => { window.wasUnencrypted ||= window.sotto.state.encryption.mode !== 'encrypted' }, 20))
  room = await host.do(() => window.sotto.state.room)
  token = JSON.parse(execFileSync(server.binary, ['ctl', '--json', '--data', server.data, 'whip', 'token', room, '--name', 'Studio'])).token
}, { timeout })

after(async () => {
  for (const child of children) child.kill('SIGKILL')
  await Promise.all([browser?.close(), server.stop()])
  rmSync(dir, { recursive: true })
})

function startEncoder([program, ...args], env = {}) {
  const child = spawn(program, args, { env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem'), ...env } })
  children.push(child)
  const encoder = { child, log: '' }
  for (const output of [child.stdout, child.stderr]) output.on('data', (text) => { encoder.log += text })
  return encoder
}

const explain = (encoder) => (e) => { throw new Error(`${e.message}\n${encoder.log}\n${server.log}`) }
const awaitExit = (encoder) => until('the encoder exits', () => encoder.child.exitCode !== null).catch(explain(encoder))
const awaitKnock = (encoder) => until('the encoder waits', () => host.page.locator('.strip.knocks', { hasText: 'The encoder Studio' }).isVisible()).catch(explain(encoder))
const listConnectors = async () => (await host.encryption()).members.filter((m) => m.connector)

/** Admits an encoder, checks that the host sees and hears it end to end, and ends it. */
async function play(encoder, tone, end = () => encoder.child.kill('SIGINT')) {
  await awaitKnock(encoder)
  assert.deepEqual(await listConnectors(), [])
  await host.page.click('.strip.knocks [data-action=admit]')
  await until('moving video', async () => {
    const [first, { frames }] = [(await host.hashes()).Studio, (await host.received())['Studio camera']]
    return first && frames > 10 && await until('another frame', async () => (await host.hashes()).Studio !== first)
  }).catch(explain(encoder))
  if (tone) await until(`a tone of ${tone} Hz`, async () => Math.abs((await host.tones()).Studio - tone) <= 12).catch(explain(encoder))
  const [{ connector }] = await listConnectors()
  assert.deepEqual([connector.kind, connector.certification.state], ['streaming', 'certified'])
  await end()
  await until('the connector has lost the keys', async () => (await listConnectors()).length === 0).catch(explain(encoder))
  assert.deepEqual([await host.do(() => window.wasUnencrypted), (await host.encryption()).alarms], [false, []])
}

// As encoders do by default: AAC at 44.1 kHz, and H.264 High with B-frames.
const rtmp = (url, audio = ['-f', 'lavfi', '-i', 'sine=frequency=660']) =>
  ['ffmpeg', '-nostdin', '-v', 'warning', '-re', '-f', 'lavfi', '-i', 'testsrc=size=320x180:rate=15', ...audio, '-c:v', 'libx264', '-pix_fmt', 'yuv420p', '-g', '30', '-c:a', 'aac', '-f', 'flv', url]

// Rows C7 and ME7.
test('an RTMP encoder waits for the host, plays, and is disconnected by its removal', { timeout }, async () => {
  const encoder = startEncoder(rtmp(`rtmp://localhost/${room}/${token}`))
  await play(encoder, 660, async () => {
    await host.page.screenshot({ path: join(pictures, 'ingest.png') })
    await host.do(() => window.sotto.moderate('remove', window.sotto.roster.find((p) => p.name === 'Studio').id))
    await awaitExit(encoder)
  })
})

test('RTMPS without audio', { timeout, skip: unless('encoders') }, () => play(startEncoder(rtmp(`rtmps://localhost:1935/${room}/${token}`, [])), 0))

test('a wrong key, a denial and garbage end only that connection', { timeout, skip: unless('encoders') }, async () => {
  await awaitExit(startEncoder(rtmp(`rtmp://localhost/${room}/${token.slice(0, -4)}AAAA`)))
  await awaitExit(startEncoder(rtmp(`rtmp://localhost/${token}`)))
  await new Promise((resolve) => connect(1935, '127.0.0.1').on('error', () => {}).on('close', resolve).resume().end(Buffer.alloc(200_000, 3)))
  await until('three refusals', async () => await server.metric('sotto_streaming_encoders_refused_total') === 3).catch(explain({}))
  assert.ok(!server.log.includes(token.slice(0, -4)))

  const encoder = startEncoder(rtmp(`rtmp://localhost/${room}/${token}`))
  await awaitKnock(encoder)
  await host.page.click('.strip.knocks [data-action=who]')
  await host.page.screenshot({ path: join(pictures, 'ingest-waiting.png') })
  await host.page.click('[data-action=turn-away]')
  await awaitExit(encoder)
})

for (const [name, tool, command, tone, env = () => ({})] of [
  ['ffmpeg 8', 'ffmpeg8', ffmpeg(8), 660],
  ['ffmpeg 9', 'ffmpeg9', ffmpeg(9), 660],
  ['ffmpeg 9 as DTLS client', 'ffmpeg9', ffmpeg(9, sine, ['-whip_flags', 'dtls_active']), 660],
  ['aiortc', 'aiortc', aiortc(784), 784],
  ['GStreamer', 'gst-x264', gstreamer, 0, () => stubUpnp(dir)],
]) {
  test(`WHIP from ${name}`, { timeout, skip: unless('encoders') || needsTool(tool) }, () => play(startEncoder(command(`${server.url}/whip/${room}`, token), env()), tone))
}

// Row C7.
test('WHIP from a browser, with simulcast, trickle ICE and DELETE', { timeout, skip: unless('encoders') }, async () => {
  const studio = await browser.person('Studio', server.url, { tone: 880, hue: 120, width: 640, height: 360 })
  const location = await studio.do(async ([url, authorization]) => {
    const pc = new RTCPeerConnection()
    const layers = [['q', 2], ['f', 1]].map(([rid, scaleResolutionDownBy]) => ({ rid, scaleResolutionDownBy }))
    for (const track of (await navigator.mediaDevices.getUserMedia({ audio: true, video: true })).getTracks()) {
      pc.addTransceiver(track, { direction: 'sendonly', ...(track.kind === 'video' && { sendEncodings: layers }) })
    }
    await pc.setLocalDescription()
    const response = await fetch(url, { method: 'POST', headers: { authorization, 'content-type': 'application/sdp' }, body: pc.localDescription.sdp })
    await pc.setRemoteDescription({ type: 'answer', sdp: await response.text() })
    window.pc = pc
    return response.headers.get('location')
  }, [`/whip/${room}`, `Bearer ${token}`])
  const request = (method, bearer, match = '"1"') => studio.do(async ([url, init]) => (await fetch(url, init)).status, [location, {
    method, headers: { authorization: `Bearer ${bearer}`, 'content-type': 'application/trickle-ice-sdpfrag', 'if-match': match }, body: 'a=end-of-candidates\r\n',
  }])
  await play({}, 880, async () => {
    assert.equal((await host.received())['Studio camera'].width, 640)
    assert.deepEqual([await request('PATCH', token), await request('PATCH', token, '*'), await request('DELETE', 'other'), await request('DELETE', token)], [204, 422, 404, 200])
  })
  assert.equal(await request('DELETE', token), 404)
  await studio.close()
})

test('a reset of the links disconnects an RTMP encoder', { timeout, skip: unless('encoders') }, async () => {
  const publish = () => startEncoder(rtmp(`rtmp://localhost/${room}/${token}`))
  const encoder = publish()
  await play(encoder, 660, async () => {
    execFileSync(server.binary, ['ctl', '--data', server.data, 'conferences', 'reset-links', room])
    await awaitExit(encoder)
  })
  await awaitExit(publish())
})

test('an application\'s room takes only its encoders, within their permissions and until its key is revoked', { timeout, skip: unless('encoders') }, async () => {
  const ctl = (...args) => execFileSync(server.binary, ['ctl', '--data', server.data, 'application-keys', ...args], { encoding: 'utf8' }).trim()
  const [hostKey, encoderKey] = [ctl('create', 'studio'), ctl('create', 'studio')]
  const post = (path, bearer, body) => host.do(async ([url, request]) => (await fetch(url, request)).json(),
    [`/api/v1/meetings${path}`, { method: 'POST', headers: { authorization: `Bearer ${bearer}`, 'content-type': 'application/json' }, body: JSON.stringify(body) }])
  const created = await post('', hostKey, {})
  const issue = async (bearer, claims) => (await post(`/${created.room}/token`, bearer, claims)).token
  await host.page.goto(`${server.url}/m/${created.room}?lang=en&camera=off#token=${await issue(hostKey, { name: 'Hana', role: 'host' })}`)
  await host.page.click('[data-action=join]')
  await until('an encrypted meeting', async () => (await host.encryption()).mode === 'encrypted')
  await host.do(() => setInterval(() => { window.wasUnencrypted ||= window.sotto.state.encryption.mode !== 'encrypted' }, 20))
  const publish = (streamKey) => startEncoder(rtmp(`rtmp://localhost/${created.room}/${streamKey}`))
  await awaitExit(publish(created.hostToken))

  const cameraToken = await issue(encoderKey, { name: 'Studio', permissions: { publish: ['microphone', 'camera'] } })
  const screen = publish(`${cameraToken}?source=screen`)
  await awaitKnock(screen)
  await host.page.click('.strip.knocks [data-action=admit]')
  await awaitExit(screen)
  await until('the connector has left', async () => (await listConnectors()).length === 0)

  const camera = publish(cameraToken)
  await play(camera, 660, async () => {
    ctl('revoke', encoderKey)
    await awaitExit(camera)
  })
})
