// Noise suppression and background images, as another participant receives them. The browser's fake devices play files.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, root, Server, until } from '../../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from './meetingui.mjs'
import { needsTool } from '../../lab/require.mjs'

const server = new Server()
const options = { timeout: 120_000, skip: needsTool('ffmpeg') }
const loopSeconds = 8
const requested = []
let browser, host, ben

function renderFile(name, ...args) {
  const path = join(server.data, name)
  execFileSync('ffmpeg', ['-v', 'error', ...args, path])
  return path
}

before(async () => {
  await server.start()
  if (options.skip) return
  // A spoken sentence and a pause, over hiss and the clicks of typing.
  const noise = "anoisesrc=c=pink:a=0.8:seed=1,aeval='val(0)*(0.1+exp(-80*mod(t,0.15)))'"
  const microphone = renderFile(
    'noisy.wav', '-i', join(root, 'feature/sip/prompt/audio/en/zero-trust.opus'), '-filter_complex',
    `[0]aresample=48000,apad[speech];${noise}[noise];[speech][noise]amix=normalize=0`, '-t', String(loopSeconds),
  )
  const camera = renderFile('wall.y4m', '-f', 'lavfi', '-i', 'color=0x00ff00:s=320x180:r=3:d=1', '-pix_fmt', 'yuv420p')
  browser = await chromium({ devices: 1, more: [`--use-file-for-fake-audio-capture=${microphone}`, `--use-file-for-fake-video-capture=${camera}`] })
  host = await joinMeeting(await openPreview(browser, server, 'Ann', { viewport: phone }))
  const prepare = (page) => page.on('request', (request) => requested.push(request.url()))
  ben = await joinMeeting(await openPreview(browser, server, 'Ben', { host, prepare, scheme: 'light' }))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

/** The levels in dBFS that Ann receives during one loop: the 20th and 90th percentiles of 170 ms windows. */
const measureLevels = () => host.do(async (seconds) => {
  const context = new AudioContext({ sampleRate: 48_000 })
  const analyser = new AnalyserNode(context, { fftSize: 8192 })
  context.createMediaStreamSource(document.querySelector('audio[data-mid]').srcObject).connect(analyser)
  const samples = new Float32Array(analyser.fftSize)
  const levels = []
  const warmUp = 3 // seconds, for the automatic gain control
  while (context.currentTime < seconds + warmUp) {
    await new Promise((resolve) => setTimeout(resolve, 50))
    analyser.getFloatTimeDomainData(samples)
    if (context.currentTime > warmUp) levels.push(10 * Math.log10(samples.reduce((sum, s) => sum + s * s, 0) / samples.length + 1e-10))
  }
  await context.close()
  levels.sort((a, b) => a - b)
  const [noise, speech] = [0.2, 0.9].map((share) => Math.round(levels[Math.floor(levels.length * share)]))
  return { noise, speech }
}, loopSeconds)

const awaitMicrophone = (isProcessed) => until('the microphone is sent', () => ben.do((processed) => {
  const track = window.sotto.pc.getSenders().find((sender) => sender.track?.kind === 'audio')?.track
  return track?.readyState === 'live' && !window.sotto.state.own.microphone.busy && track.label.startsWith('Fake') !== processed
}, isProcessed))

test('if the model cannot be loaded, the microphone works without it', options, async () => {
  await press(ben, 'microphone')
  await awaitMicrophone(false)
  assert.deepEqual(requested.filter((url) => /rnnoise|suppressor|tflite|hills/.test(url)), [], 'nothing loads before its first use')
  await ben.page.context().route('**/rnnoise*.wasm', (route) => route.fulfill({ status: 404 }), { times: 1 })
  await press(ben, 'microphones', 'noise')
  await ben.page.getByText('Noise suppression is not available').waitFor()
  await awaitMicrophone(false)
})

test('noise suppression lowers noise and keeps speech (C11)', options, async (t) => {
  const plain = await measureLevels()
  await press(ben, 'microphones', 'noise')
  await awaitMicrophone(true)
  const suppressed = await measureLevels()
  t.diagnostic(JSON.stringify({ plain, suppressed }))
  assert.ok(suppressed.noise <= plain.noise - 10, 'noise falls by 10 dB')
  assert.ok(plain.speech > -35 && Math.abs(suppressed.speech - plain.speech) <= 4, 'speech stays within 4 dB')
  await press(ben, 'microphone')
  assert.equal(await ben.do(() => window.sotto.own.microphone.enabled), false)
  await ben.page.reload()
  assert.ok(await ben.page.getByLabel('Suppress background noise').isChecked())
  await joinMeeting(ben)
})

/** Waits until Ann sees a color in the top left corner of Ben's video. */
const awaitColor = (expected) => until(`the color ${expected}`, async () => {
  const seen = await host.do(() => {
    const context = new OffscreenCanvas(32, 18).getContext('2d')
    context.drawImage(document.querySelector('.tile.live:not(.self) video'), 0, 0, 32, 18)
    return [...context.getImageData(1, 1, 1, 1).data]
  })
  assert.ok(expected.every((value, i) => Math.abs(value - seen[i]) < 45), String(seen))
  return true
}, 30_000)

async function chooseImage(file) {
  const [chooser] = await Promise.all([ben.page.waitForEvent('filechooser'), press(ben, 'choose-background')])
  await chooser.setFiles(file)
}

test('an image replaces the background (C11)', options, async () => {
  await press(ben, 'camera')
  await awaitColor([0, 255, 0])
  await press(ben, 'more', 'settings', 'background')
  await ben.page.getByLabel('Dusk').check()
  await awaitColor([60, 60, 98])
  await chooseImage({ name: 'notes.png', mimeType: 'image/png', buffer: Buffer.from('not an image') })
  await ben.page.getByText('cannot be used as a background').waitFor()
  // Half transparent and upright: the camera must show neither through it nor beside it.
  await chooseImage(renderFile('own.png', '-f', 'lavfi', '-i', 'color=red@0.5:s=900x1600,format=rgba', '-frames:v', '1'))
  await awaitColor([255, 128, 128])
  await checkScreen(ben, 'background')
  await ben.page.context().route('**/hills-*.svg', (route) => route.fulfill({ status: 404 })) // for the next test
  await ben.page.reload()
  await joinMeeting(ben)
  await press(ben, 'camera')
  await awaitColor([255, 128, 128])
})

test('if the image cannot be loaded, the camera turns off', options, async () => {
  await press(ben, 'cameras', 'background')
  await ben.page.getByLabel('Hills').check()
  await ben.page.locator('dialog').getByText('your camera is off').waitFor()
  await host.page.waitForSelector('.tile.live', { state: 'detached' })
  assert.equal(await ben.do(() => window.sotto.own.camera), null)
  await press(ben, 'remove-background')
  assert.equal(await ben.do(() => localStorage.getItem('sotto.customBackground')), null)
  await ben.page.getByLabel('None').check()
  await awaitColor([0, 255, 0])
})
