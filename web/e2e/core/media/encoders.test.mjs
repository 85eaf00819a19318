// Real encoders publish over WHIP, and Chromium plays each stream on the watch page.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { aiortc, ffmpeg, gstreamer, sine, stubUpnp } from './encoders.mjs'
import { chromium, Server, until } from '../../lab/index.ts'
import { needsTool } from '../../lab/require.mjs'

const server = new Server()
const file = (path) => fileURLToPath(new URL(path, import.meta.url))
const children = []
let browser
let organizer

before(async () => {
  await server.start()
  browser = await chromium()
  organizer = await browser.person('Organizer', `${server.url}/`, {})
}, { timeout: 120_000 })

after(async () => {
  for (const child of children) child.kill('SIGKILL')
  await browser?.close()
  await server.stop()
})

/** Creates a meeting and starts the publisher that command(url, token) describes. Resolves once its tracks are live. */
async function publish(command, env = {}) {
  const { room, hostToken } = await organizer.do(() => fetch('/api/v1/meetings', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"guarded":false}' }).then((r) => r.json()))
  const [program, ...args] = command(`${server.url}/whip/${room}`, hostToken)
  const child = spawn(program, args, { env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem'), ...env } })
  children.push(child)
  const stream = { room, hostToken, child, log: '', exited: new Promise((resolve) => child.once('exit', resolve)) }
  for (const output of [child.stdout, child.stderr]) output.on('data', (text) => { stream.log += text })
  await until('live tracks', async () => child.exitCode !== null || (await server.people(room)).Live.tracks.every((t) => t.live))
    .catch((e) => { throw new Error(`${e.message}\n${stream.log}\n${server.log}`) })
  assert.equal(child.exitCode, null, `${stream.log}\n${server.log}`)
  stream.startedAt = performance.now()
  return stream
}

/** Opens the watch page, waits for decoded video and the tone, and runs check on the page. */
async function watch(stream, tone, check) {
  const viewer = await browser.person('Viewer', `${server.url}/watch/${stream.room}?lang=en#${stream.hostToken}`, {})
  const decodedFrames = async () => [...(await window.sotto.pc.getStats()).values()].find((s) => s.type === 'inbound-rtp' && s.kind === 'video').framesDecoded
  const tones = () => Promise.all([...document.querySelectorAll('audio')].map((audio) => window.lab.loudest(audio.srcObject)))
  try {
    await until('decoded video', async () => (await viewer.do(decodedFrames)) > 10)
    if (tone) await until(`a tone of ${tone} Hz`, async () => (await viewer.do(tones)).some((f) => Math.abs(f - tone) <= 12))
    await check?.(viewer)
  } catch (e) {
    throw new Error(`${e.message}\n${stream.log}\n${server.log}`)
  } finally {
    await viewer.close()
  }
}

const upgradeServer = () => promisify(execFile)(server.binary, ['ctl', '-data', server.data, 'node', 'upgrade'])

test('ffmpeg stays connected beyond the consent timeout and an upgrade', { concurrency: true, timeout: 240_000 }, async (t) => {
  const cases = [[8, []], [9, []], [9, ['-whip_flags', 'dtls_active']]]
  let upgraded
  await Promise.all(cases.map(([version, flags]) => t.test(`ffmpeg ${version} ${flags.join(' ')}`, { skip: needsTool(`ffmpeg${version}`) }, async () => {
    const stream = await publish(ffmpeg(version, sine, flags))
    await pause(40_000)
    await watch(stream, 660)
    await (upgraded ??= upgradeServer())
    await watch(stream, 660)
    assert.equal(stream.child.exitCode, null, stream.log)
    stream.child.kill('SIGINT')
    await stream.exited
    await until('the publisher has left', async () => !(await server.people(stream.room).catch(() => ({}))).Live, 20_000)
  })))
})

test('stereo stays stereo', { skip: needsTool('ffmpeg9'), timeout: 120_000 }, async () => {
  const stream = await publish(ffmpeg(9, ['-stream_loop', '-1', '-i', file('../../testdata/left-only.opus')]))
  /** The RMS of the left and right channels of all audio elements together. */
  const measureChannels = async () => {
    const context = new AudioContext()
    await context.resume()
    const splitter = context.createChannelSplitter(2)
    const upmix = new GainNode(context, { channelCount: 2, channelCountMode: 'explicit' })
    for (const audio of document.querySelectorAll('audio')) context.createMediaStreamSource(audio.srcObject).connect(upmix)
    upmix.connect(splitter)
    const analysers = [0, 1].map((channel) => splitter.connect(context.createAnalyser(), channel))
    await new Promise((resolve) => setTimeout(resolve, 500))
    const levels = analysers.map((analyser) => {
      const samples = new Float32Array(analyser.fftSize)
      analyser.getFloatTimeDomainData(samples)
      return Math.hypot(...samples) / Math.sqrt(samples.length)
    })
    await context.close()
    return levels
  }
  await watch(stream, 0, async (viewer) => {
    const [left, right] = await until('audio', async () => {
      const levels = await viewer.do(measureChannels)
      return levels[0] > 0.02 && levels
    })
    assert.ok(right < left / 10, `left ${left}, right ${right}`)
  })
  stream.child.kill('SIGKILL')
})

test('aiortc publishes', { timeout: 120_000 }, async () => {
  const stream = await publish(aiortc(784))
  await watch(stream, 784)
  stream.child.kill('SIGKILL')
})

test('GStreamer publishes H.264 with parameter sets in the first key frame only', { timeout: 120_000 }, async () => {
  const stream = await publish(gstreamer, stubUpnp(server.data))
  const inserted = () => server.metric('sotto_sfu_forward_h264_parameter_sets_total')
  const earlier = await inserted()
  await watch(stream, 0)
  assert.ok((await inserted()) > earlier, 'the encoder repeated its parameter sets')
  stream.child.kill('SIGKILL')
})
