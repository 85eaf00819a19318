// Which speaker Chromium really plays on, recorded from two PulseAudio null sinks. An element's `sinkId` does not prove it.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, chromiumFlags, link, patience, Person, Server, until } from '../../lab/index.ts'
import { needsTool, toolPath } from '../../lab/require.mjs'

const options = { timeout: 180_000, skip: needsTool('pulseaudio') || needsTool('parec') }
const speakers = ['builtin', 'headset'] // the first is the default
const sampleRate = 8000
const audibleSamples = Object.fromEntries(speakers.map((name) => [name, 0]))
const cleanups = []
let server
let siteOrigin
let room
let ann // listens
let ben // sends a tone, and plays nothing on the speakers

function startProcess(tool, args, env) {
  const child = spawn(toolPath(tool), args, { env, stdio: ['ignore', 'pipe', 'ignore'] })
  const exited = once(child, 'exit')
  cleanups.push(() => child.kill() && exited)
  return child
}

/** Starts a private PulseAudio server and records its speakers. Returns the environment of its clients. */
async function startPulseAudio() {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-pulse-'))
  cleanups.push(() => rmSync(dir, { recursive: true, force: true }))
  const socket = join(dir, 'socket')
  const env = { ...process.env, HOME: dir, XDG_RUNTIME_DIR: dir, PULSE_SERVER: `unix:${socket}` }
  const modules = [
    ...[...speakers, 'silence'].map((name) => `module-null-sink sink_name=${name} sink_properties=device.description=${name}`),
    'module-remap-source master=silence.monitor source_name=microphone',
    `module-native-protocol-unix socket=${socket} auth-anonymous=1`,
  ]
  startProcess('pulseaudio', ['-n', '--exit-idle-time=-1', ...modules.map((module) => `--load=${module}`)], env)
  await until('PulseAudio listens', () => existsSync(socket))
  await Promise.all(speakers.map((name) => {
    const { stdout } = startProcess('parec', [`--device=${name}.monitor`, '--format=u8', '--channels=1', `--rate=${sampleRate}`, '--latency-msec=50'], env)
    stdout.on('data', (samples) => { audibleSamples[name] += samples.filter((sample) => Math.abs(sample - 128) > 2).length })
    return once(stdout, 'data')
  }))
  return env
}

before(async () => {
  if (options.skip) return
  // A blank page of another origin, for the SDK.
  const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
  await once(site, 'listening')
  siteOrigin = `http://localhost:${site.address().port}`
  server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
  await server.start()
  cleanups.push(() => server.stop())

  const sender = await chromium({ more: ['--mute-audio'] })
  cleanups.push(() => sender.close())
  ben = await sender.person('Ben', `${server.url}/?lang=en&name=Ben&camera=off`, { tone: 440, viewport: { width: 480, height: 360 } })
  await click(ben, 'new')
  await click(ben, 'join')
  room = await until('Ben joins', () => ben.do(() => window.sotto.state.screen === 'meeting' && window.sotto.state.room))

  // A persistent context keeps its device IDs across reloads, as a user's profile does.
  const { chromium: launcher } = await import('playwright-core')
  const context = await launcher.launchPersistentContext('', {
    executablePath: toolPath('chromium'), env: await startPulseAudio(), timeout: patience,
    args: chromiumFlags.filter((flag) => !flag.startsWith('--use-fake-')), ignoreDefaultArgs: ['--mute-audio'],
    ignoreHTTPSErrors: true, permissions: ['camera', 'microphone'], viewport: { width: 800, height: 600 },
  })
  cleanups.push(() => context.close())
  ann = new Person('Ann', await context.newPage())
  await ann.page.goto(`${server.url}/m/${room}?lang=en&name=Ann&camera=off`)
}, { timeout: options.timeout })

after(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

const click = (person, action) => person.page.click(`[data-action=${action}]:visible`)

/** The speakers that play during the next half second. */
async function listActiveSpeakers() {
  const start = { ...audibleSamples }
  await new Promise((resolve) => setTimeout(resolve, 500))
  return speakers.filter((name) => audibleSamples[name] > start[name])
}

/** Runs an action that ends the silence, and checks that only one speaker plays. */
async function assertPlaysOn(speaker, action) {
  await until('the speakers are silent', async () => (await listActiveSpeakers()).length === 0)
  for (const name of speakers) audibleSamples[name] = 0
  await action()
  await until('a speaker plays', () => speakers.some((name) => audibleSamples[name] > sampleRate / 10))
  assert.deepEqual(speakers.filter((name) => audibleSamples[name] > 0), [speaker])
}

const leaveMeeting = (person) => person.do(() => window.sotto.leave())
const rejoinAsBen = () => ben.page.goto(link(server, room, 'Ben', '&camera=off'))

test('the speaker test plays on the selected speaker', options, async () => {
  await assertPlaysOn('builtin', () => click(ann, 'test-speaker'))
  await ann.page.selectOption('#preview-speaker', { label: 'headset' })
  await until('the selection is stored', () => ann.do(() => localStorage.getItem('sotto.speaker')))
  await assertPlaysOn('headset', () => click(ann, 'test-speaker'))
})

test('a meeting plays on the remembered speaker', options, async () => {
  await ann.page.reload()
  await assertPlaysOn('headset', () => click(ann, 'join'))
})

test('a participant who rejoins plays on the selected speaker', options, async () => {
  await leaveMeeting(ben)
  await assertPlaysOn('headset', rejoinAsBen)
})

test('the selected speaker stays in use after the server restarts', options, async () => {
  await server.kill()
  await assertPlaysOn('headset', () => server.start())
})

test('the SDK plays on the selected speaker', options, async () => {
  const { token } = await ben.do(async (id) => {
    const response = await fetch(`/api/v1/meetings/${id}/token`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' })
    return response.json()
  }, room)
  await leaveMeeting(ann)
  await ann.page.goto(siteOrigin)
  await assertPlaysOn('builtin', () => ann.do(async (joinOptions) => {
    const { join: joinMeeting } = await import(`${joinOptions.server}/sdk/v1/sotto.js`)
    window.meeting = await joinMeeting(joinOptions)
  }, { server: server.url, token, name: 'SDK' }))
  await ann.do(async () => window.meeting.use('speaker', (await window.meeting.devices()).speaker.find((d) => d.label === 'headset')))
  await until('the audio moves to the headset', async () => `${await listActiveSpeakers()}` === 'headset')
  await leaveMeeting(ben)
  await assertPlaysOn('headset', rejoinAsBen)
})
