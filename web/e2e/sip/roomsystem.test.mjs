// baresip exchanges video with Chromium in an end-to-end encrypted meeting (A11).
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { officerFlags, runKms } from '../core/e2ee/approval.mjs'
import { chromium, pictures, Server, until } from '../lab/index.ts'
import { checkScreen } from '../core/meetings/meetingui.mjs'
import { needsTool } from '../lab/require.mjs'
import { descendants } from '../lab/secrets.mjs'
import { startVideoPhone } from './videophone.mjs'

const server = new Server('[log]\nlevel = "debug"\n[sip]\nenabled = true\n')
const options = { timeout: 280_000, skip: needsTool('baresip-ffmpeg') }
const guest = '<sip:+14155550123@198.18.0.1>;regint=0'
let browser

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  browser = await chromium({ devices: '1,fps=5', more: ['--use-fake-ui-for-media-stream'] })
  await until('the gateway is ready', async () => /sip: ready/.test(await server.text('/readyz').catch(() => '')))
  const ctl = spawnSync(server.binary, ['ctl', '-data', server.data, 'sip', 'access', 'set', 'directRequireTls=false', 'directRequireSrtp=false'])
  assert.equal(ctl.status, 0, String(ctl.stderr))
  const [, command] = await until('the gateway asks for approval', () => /sotto kms (approve telephone \S+)/.exec(server.log))
  for (const officer of officerFlags(server)) runKms(server, ...command.split(' '), officer)
}, { timeout: 120_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

const click = (person, action) => person.page.click(`[data-action=${action}]:visible`, { timeout: 60_000 })
const awaitLock = (person, protection) => person.page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached', timeout: 60_000 })
const findCaller = (person) => person.do(() => window.sotto.state.people.find((p) => p.telephone))
const findOwnCodec = (person) => person.do(() => window.sotto.state.people.find((p) => !p.telephone).tracks.find((t) => t.source === 'camera')?.codec)
const awaitBlank = (phone) => until('the phone’s screen is blank', async () => (await phone.captureFrame()).width === 176)

async function startMeeting(t, query = 'lang=en', viewport = { width: 1000, height: 600 }) {
  const ann = await browser.person('Ann', `${server.url}/?name=Ann&${query}`, { viewport })
  t.after(() => {
    if (!t.passed) t.diagnostic(server.log.slice(-2500))
    return ann.close()
  })
  await click(ann, 'new')
  await click(ann, 'join')
  await awaitLock(ann, 'encrypted')
  return ann
}

async function dialIn(ann, phone) {
  const code = await until('the meeting has a code', () => ann.do(() => window.sotto.state.code))
  phone.send('dial', `sip:${code.replaceAll('-', '')}@198.18.0.1`)
  await click(ann, 'admit')
  await awaitLock(ann, 'connector')
}

/** Waits for three different frames of one size from Chromium's fake device, which is green. */
async function awaitMotionAtPhone(phone, accepts = () => true) {
  const frames = []
  return until('the phone sees motion', async () => {
    const frame = await phone.captureFrame()
    if (frame.green > frame.red + 50 && accepts(frame) && !frames.some(({ png }) => png.equals(frame.png))) frames.push(frame)
    return frames.filter(({ width }) => width === frame.width).length >= 3 && frame
  })
}

async function awaitMotionInBrowser(ann, codec) {
  const seen = new Set()
  await until('the caller’s tile shows motion', async () => {
    const { id, name } = await findCaller(ann)
    const received = (await ann.received())[`${name} camera`]
    assert.deepEqual([received?.codec, received?.width], [codec, 320])
    seen.add(await ann.page.$eval(`.tile[data-participant="${id}"] video`, (video) => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 64, height: 36 })
      canvas.getContext('2d').drawImage(video, 0, 0, 64, 36)
      return canvas.toDataURL()
    }))
    assert.ok(seen.size >= 5, `${seen.size} different images from ${JSON.stringify(received)}`)
    return true
  })
}

async function restartGateway(ann) {
  const first = await findCaller(ann)
  process.kill(Number(descendants(server.child.pid).find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('\0sip\0'))), 'SIGKILL')
  await until('the call is resumed', async () => (await findCaller(ann)).id !== first.id)
}

test('a VP8 endpoint dials in, is stopped by the host, and survives its gateway', options, async (t) => {
  const ann = await startMeeting(t)
  const phone = await startVideoPhone(t, guest, 'vp8')
  await dialIn(ann, phone)
  await awaitMotionInBrowser(ann, 'vp8')
  await awaitMotionAtPhone(phone)
  await restartGateway(ann)
  await awaitMotionInBrowser(ann, 'vp8')

  const { id } = await findCaller(ann)
  await click(ann, 'people')
  await checkScreen(ann, 'roomsystem')
  assert.equal(await ann.page.$eval('.tile.room-system video', (video) => getComputedStyle(video).objectFit), 'contain')
  await ann.page.click(`li[data-participant="${id}"] [data-action=person]`)
  await click(ann, 'stop-camera')
  await until('only the camera is off', async () => (await findCaller(ann)).tracks.every((track) => track.muted === (track.source === 'camera')))
  await click(ann, 'camera')
  await awaitBlank(phone)
  await click(ann, 'camera')
  await awaitMotionAtPhone(phone)

  await restartGateway(ann)
  await awaitMotionAtPhone(phone)
  assert.deepEqual((await findCaller(ann)).tracks.map(({ source }) => source), ['microphone'])
  assert.deepEqual((await ann.encryption()).alarms, [])
  phone.send('hangup')
  await awaitLock(ann, 'encrypted')
})

test('the host calls an H.264 endpoint over SRTP, and the browser changes its codec for it', options, async (t) => {
  const password = randomUUID()
  const file = join(server.data, 'password')
  writeFileSync(file, password)
  const ctl = spawnSync(server.binary, ['ctl', '-data', server.data, 'sip', 'accounts', 'set', 'room', `passwordFile=${file}`, 'allowMd5=true', 'video=true', 'requireTls=false'])
  assert.equal(ctl.status, 0, String(ctl.stderr))
  const ann = await startMeeting(t)
  const phone = await startVideoPhone(t, `<sip:room@198.18.0.1>;auth_pass=${password};answermode=auto;mediaenc=dtls_srtp`, 'h264')
  await until('the phone is registered', async () => (await server.get('/admin/v1/sip/registrations')).registrations.length === 1)
  assert.equal(await findOwnCodec(ann), 'vp8')
  await click(ann, 'people')
  await click(ann, 'dial-in')
  await ann.page.fill('#dial-number', 'room')
  await click(ann, 'dial')
  await until('the callee is asked to press 1', async () => (await server.get('/admin/v1/sip/calls')).calls.some((call) => call.state === 'keypad' && call.media.packetsReceived))
  phone.send('sndcode', '1')
  await awaitLock(ann, 'connector')
  await awaitMotionInBrowser(ann, 'h264')
  await awaitMotionAtPhone(phone)

  await click(ann, 'camera')
  await awaitBlank(phone)
  await click(ann, 'screen')
  const { width, height } = await awaitMotionAtPhone(phone)
  assert.ok(width * height <= 1280 * 720, `${width}×${height} exceeds level 3.1`)
  assert.deepEqual((await ann.encryption()).alarms, [])
  phone.send('hangup')
  await until('the browser returns to VP8, and still shares its screen', () => ann.do(() =>
    window.sotto.state.people[0].tracks.some((track) => track.source === 'screen' && track.codec === 'vp8' && track.live)))
})

test('an endpoint without a common codec joins with audio, and the meeting is told why', options, async (t) => {
  const ann = await startMeeting(t, 'lang=ja&camera=off', { width: 390, height: 700 })
  const phone = await startVideoPhone(t, guest, 'vp9')
  await Promise.all([ann.meets('.notice', '音声のみです'), dialIn(ann, phone)])
  await ann.do(() => window.sotto.panel('people'))
  await ann.page.waitForSelector('[data-video-problem=codec]')
  await checkScreen(ann, 'roomsystem-fallback')
  await until('the call record says why', async () => (await server.get('/admin/v1/sip/calls')).calls.some((call) => call.media.videoProblem === 'codec'))
  assert.match(server.log, /video not forwarded.*codec/)
})
