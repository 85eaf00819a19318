// What a host hears and sees of an outgoing call, recorded from a PulseAudio null sink, and the host PIN.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from '../core/meetings/meetingui.mjs'
import { needsTool, toolPath } from '../lab/require.mjs'

const server = new Server('[sip]\nenabled = true\n')
const options = { timeout: 120_000, skip: needsTool('pulseaudio') || needsTool('parec') }
const [ringbackHz, announcementHz, sampleRate] = [480, 1000, 8000]
const cleanups = []
const invites = new Map() // by extension
const sentToCallee = []
let speaker = Buffer.alloc(0) // the last half second
let browser, ann, sip, rtpIn, rtpOut

function startProcess(tool, args, env) {
  const child = spawn(toolPath(tool), args, { env, stdio: ['ignore', 'pipe', 'ignore'] })
  const exited = once(child, 'exit')
  cleanups.push(() => child.kill() && exited)
  return child
}

async function recordSpeaker() {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-pulse-'))
  cleanups.push(() => rmSync(dir, { recursive: true, force: true }))
  process.env.PULSE_SERVER = `unix:${dir}/socket`
  const env = { ...process.env, HOME: dir, XDG_RUNTIME_DIR: dir }
  startProcess('pulseaudio', ['-n', '--exit-idle-time=-1', '--load=module-null-sink', `--load=module-native-protocol-unix socket=${dir}/socket auth-anonymous=1`], env)
  await until('PulseAudio listens', () => existsSync(`${dir}/socket`))
  startProcess('parec', ['--device=null.monitor', '--format=u8', '--channels=1', `--rate=${sampleRate}`, '--latency-msec=50'], env)
    .stdout.on('data', (samples) => { speaker = Buffer.concat([speaker, samples]).subarray(-sampleRate / 2) })
}

/** Whether at least three of the speaker's last ten windows have a frequency. */
function isPlaying(hz) {
  const project = (samples, wave) => samples.reduce((sum, sample, i) => sum + (sample - 128) * wave(2 * Math.PI * hz * i / sampleRate), 0)
  const windows = Array.from({ length: 10 }, (_, i) => speaker.subarray(400 * i, 400 * (i + 1)))
  return windows.filter((samples) => Math.hypot(project(samples, Math.sin), project(samples, Math.cos)) / 200 > 4).length >= 3
}

async function openSocket() {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  cleanups.push(() => socket.close())
  await once(socket, 'listening')
  return socket
}

function respond({ text, from }, status, direction) {
  const body = direction ? `v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio ${rtpIn.address().port} RTP/AVP 0\r\na=${direction}\r\n` : ''
  const headers = text.match(/^(Via|From|To|Call-ID|CSeq):.*/gm).map((line) => (line.startsWith('To:') ? `${line};tag=pbx` : line))
  const contact = `Contact: <sip:127.0.0.1:${sip.address().port}>`
  sip.send([`SIP/2.0 ${status} Scripted`, ...headers, contact, 'Content-Type: application/sdp', `Content-Length: ${body.length}`, '', body].join('\r\n'), from.port, from.address)
}

/** Sends a square wave of `announcementHz` until the test ends. */
function announce(t, { text }) {
  const start = performance.now()
  let sent = 0
  const timer = setInterval(() => {
    for (; sent < (performance.now() - start) / 20; sent++) {
      const header = Buffer.from('800000000000000000000007', 'hex')
      header.writeUInt16BE(sent, 2)
      header.writeUInt32BE(sent * 160, 4)
      rtpOut.send([header, Buffer.alloc(160, 'b0b0b0b030303030', 'hex')], Number(/m=audio (\d+)/.exec(text)[1]), '127.0.0.1')
    }
  }, 20)
  t.after(() => clearInterval(timer))
}

async function dial(number) {
  await press(ann, 'dial-in')
  await ann.page.fill('#dial-number', number)
  await ann.page.keyboard.press('Enter')
  return until('the PBX gets an INVITE', () => invites.get(number.split(',')[0]))
}

const awaitRow = (text) => ann.page.locator('.calls .person', { hasText: text }).waitFor()

before(async () => {
  if (options.skip) return
  await server.start()
  cleanups.push(() => server.stop())
  ;[sip, rtpIn, rtpOut] = await Promise.all([openSocket(), openSocket(), openSocket()])
  sip.on('message', (data, from) => invites.set(/^INVITE sip:(\d+)@/.exec(data)?.[1], { text: String(data), from }))
  rtpIn.on('message', (packet) => sentToCallee.push(...packet.subarray(12)))
  await until('the gateway is ready', async () => /sip: ready/.test(await server.text('/readyz').catch(() => '')))
  for (const command of [`trunks set pbx address=127.0.0.1:${sip.address().port} keepaliveSeconds=-1`, 'routes set office direction=outbound number=2XXX trunks=pbx']) {
    execFileSync(server.binary, ['ctl', '-data', server.data, 'sip', ...command.split(' ')])
  }
  await recordSpeaker()
  browser = await chromium({ devices: 1 })
  cleanups.push(() => browser.close())
  ann = await joinMeeting(await openPreview(browser, server, 'Ann', { off: ['camera'], scheme: 'light' }))
  if (!await ann.page.isVisible('[data-action=dial-in]')) await press(ann, 'people')
}, { timeout: options.timeout })

after(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

test('the host hears the ringing and the carrier’s announcement, and sees why the call failed (A11)', options, async (t) => {
  const invite = await dial('2041,,5678#')
  respond(invite, 180)
  await until('Ann hears ringback', () => isPlaying(ringbackHz))
  respond(invite, 183, 'sendonly')
  announce(t, invite)
  await until('Ann hears the announcement', () => isPlaying(announcementHz) && !isPlaying(ringbackHz))
  respond(invite, 404)
  await awaitRow('not in service')
  await until('the announcement ends', () => !isPlaying(announcementHz))
  assert.doesNotMatch(await ann.page.textContent('.calls'), /5678/)
  respond(await dial('2042'), 302)
  await awaitRow('forwarded')
})

test('until 1 is pressed, the callee is outside the meeting', options, async (t) => {
  const invite = await dial('2043')
  respond(invite, 183, 'sendrecv')
  await until('the callee has received two seconds', () => sentToCallee.length > 2 * sampleRate)
  announce(t, invite)
  await until('Ann hears the announcement', () => isPlaying(announcementHz))
  assert.deepEqual(new Set(sentToCallee), new Set([0xff]))
  respond(invite, 200, 'sendrecv')
  await awaitRow('Waiting for them to press 1')
  await until('Ann does not hear the callee', () => !isPlaying(announcementHz))
  assert.equal((await ann.encryption()).members.length, 1)
  await checkScreen(ann, 'dialout-calls')
  await press(ann, 'cancel-call')
})

test('only a host sees the host PIN, and only once', options, async () => {
  const chika = await openPreview(browser, server, 'Chika', { lang: 'ja', viewport: phone })
  for (const host of [ann, chika]) {
    await press(host, 'dial-in', 'create-host-pin')
    assert.match(await host.page.textContent('.host-pin dd'), /^\d{4} \d{4}$/)
    await checkScreen(host, `dialout-pin-${host.name}`)
    await host.page.keyboard.press('Escape')
  }
  await chika.close()
  await press(ann, 'dial-in')
  await ann.page.getByText('This room has a PIN').waitFor()
  assert.ok(await ann.page.isHidden('.host-pin dd'))
  await press(ann, 'delete-host-pin')
  await ann.page.getByRole('button', { name: 'Create a PIN' }).waitFor()

  const guest = await openPreview(browser, server, 'Ben', { host: ann })
  await press(guest, 'dial-in')
  await guest.page.waitForSelector('.dial-in-details')
  assert.ok(await guest.page.isHidden('.host-pin'))
})
