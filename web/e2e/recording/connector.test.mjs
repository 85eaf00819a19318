// Recording an end-to-end encrypted meeting through the connector: what participants see, what the node stores, and who can export it.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { agree, consentDialog, decline } from '../core/e2ee/consent.mjs'
import { chromium, link, pictures, sameSecurityCode, Server, until } from '../lab/index.ts'
import { selected } from '../suites.mjs'

const server = new Server('[recording]\nenabled = true\n')
const small = { width: 320, height: 180 }
const tones = { Ann: 523, Ben: 784 }
const timeout = 180_000
const file = (...names) => join(server.data, ...names)
let cr
let room
let ann // the host
let ben
let recording // its directory

const sotto = (...args) => spawnSync(server.binary, args, { encoding: 'utf8' })

function kms(...args) {
  const { status, stdout, stderr } = sotto('kms', ...args, '-data', server.data)
  assert.equal(status, 0, stderr)
  return stdout
}

/** Registers a service account and returns its public key. */
function addService(name, type, keyFile) {
  const [, key] = /agree \S+ (\S+)/.exec(kms('services', 'add', name, '-type', type, '-key-file', keyFile, '-officer-file', file('olga')))
  kms('services', 'agree', name, key, '-officer-file', file('otto'))
  return key
}

function consent(type) {
  for (const officer of ['olga', 'otto']) kms('consent', type, 'on', '-officer-file', file(officer))
}

const exportAs = (name, to) => sotto('recording', 'export', recording, file(to), '-data', server.data, '-service', name, '-key-file', file(`${name}.key`))
const lock = (p, protection) => p.page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached', timeout: 60_000 })
const shot = (p, name) => selected('media') && p.page.screenshot({ path: join(pictures, name) })
const readManifest = (dir) => JSON.parse(readFileSync(join(dir, 'manifest.json'), 'utf8'))
const recordings = () => readdirSync(file('recordings')).sort().map((id) => file('recordings', id))

async function toggleRecording() {
  await ann.page.click('.controls [data-action=more]')
  await ann.page.click('.menu [data-action=record]')
}

/** Starts a recording and returns its directory. */
async function startRecording() {
  const earlier = recordings()
  await toggleRecording()
  await until('the recording starts', () => ann.do(() => window.sotto.state.recording.active))
  return recordings().find((dir) => !earlier.includes(dir))
}

/** The frequency of a file's tone, by the zero crossings in its loud stretches. */
function measureTone(name) {
  const { stdout } = spawnSync('ffmpeg', ['-v', 'error', '-i', name, '-ac', '1', '-ar', '8000', '-f', 's16le', '-'])
  const samples = Array.from({ length: stdout.length / 2 }, (_, i) => stdout.readInt16LE(2 * i))
  const estimates = []
  for (let at = 0; at + 800 <= samples.length; at += 800) {
    const part = samples.slice(at, at + 800)
    if (Math.max(...part) > 300) estimates.push(10 * part.filter((x, i) => i > 0 && x >= 0 && part[i - 1] < 0).length)
  }
  return estimates.sort((a, b) => a - b)[estimates.length >> 1]
}

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
  await until('the services are ready', async () => /kms: ready[^]*recorder: ready/.test(await server.text('/readyz')))
  for (const officer of ['olga', 'otto']) writeFileSync(file(officer), kms('officers', 'add', officer), { mode: 0o600 })
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: tones.Ann, hue: 200, ...small })
  await ann.page.fill('#name', 'Ann')
  await ann.page.click('[data-action=new]')
  await ann.page.click('[data-action=join]')
  await lock(ann, 'encrypted')
  room = new URL(ann.page.url()).pathname.split('/').pop()
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

test('without the consent of the organization, the host is told why and chooses the fallback', { timeout }, async () => {
  await toggleRecording()
  await ann.meets(consentDialog, 'has not approved the encrypted recorder')
  await shot(ann, 'connector-unapproved.png')
  await decline(ann)
  await until('Ann may ask again', () => ann.do(() => !window.sotto.state.recordingBusy))
  assert.deepEqual([recordings(), (await ann.encryption()).mode], [[], 'encrypted'])
  assert.match(sotto('doctor', '-config', server.config, '-data', server.data).stdout, /sotto kms approve recorder/)

  await Promise.all([startRecording(), agree(ann)])
  await lock(ann, 'fallback')
  assert.match(server.log, /recording connector unavailable/)
  await toggleRecording()
  await lock(ann, 'encrypted')
})

test('the host admits the recorder, and the meeting stays encrypted (ME11)', { timeout }, async () => {
  const key = addService('recorder', 'recorder', file('recorder', 'service.key'))
  consent('recorder')
  const told = ann.meets('.notice', 'You are not signed in')
  recording = await startRecording()
  await told
  await lock(ann, 'connector')
  ben = await cr.person('Ben', link(server, room, 'Ben'), { tone: tones.Ben, hue: 30, ...small }) // starts another epoch
  await lock(ben, 'connector')
  await ann.seesAndHears([ben])
  const code = await sameSecurityCode([ann, ben])
  assert.equal((await server.get(`/admin/v1/conferences/${room}`)).encryption.endToEnd, true)
  await ben.meets('.tile', 'Recorder')
  await shot(ben, 'connector.png')
  await ben.page.click('[data-action=encryption]')
  const row = await ben.page.textContent('.key-holders .connector')
  assert.ok(row.includes('admitted by Ann') && row.includes(key), row)
  await shot(ben, 'connector-dialog.png')
  await ben.page.keyboard.press('Escape')

  await until('every track has 3 s', () => {
    const { tracks } = readManifest(recording)
    return tracks.length === 4 && tracks.every((t) => t.files[0]?.duration_seconds > 3)
  })
  await toggleRecording()
  for (const p of [ann, ben]) await lock(p, 'encrypted')
  assert.notEqual(await sameSecurityCode([ann, ben]), code)
  for (const p of [ann, ben]) assert.deepEqual(await p.do(() => window.sotto.state.encryption.alarms), [])
})

test('the node has ciphertext, and only an approved service exports it', { timeout }, async () => {
  const stored = await until('the recording is on disk', () => readManifest(recording).state === 'finished' && readManifest(recording))
  for (const { name, opaque } of stored.tracks.flatMap((t) => t.files)) {
    assert.ok(opaque, name)
    assert.notEqual(spawnSync('ffmpeg', ['-v', 'error', '-i', join(recording, name), '-f', 'null', '-']).status, 0, name)
  }

  addService('legal', 'ediscovery', file('legal.key'))
  const asRecorder = sotto('recording', 'export', recording, file('refused'), '-data', server.data,
    '-service', 'recorder', '-type', 'recorder', '-key-file', file('recorder', 'service.key'))
  for (const { status, stderr } of [exportAs('legal', 'refused'), asRecorder]) {
    assert.equal(status, 1)
    assert.match(stderr, /fetch the recording's key.*403/)
  }
  assert.equal(existsSync(file('refused')), false)

  consent('ediscovery')
  const { status, stderr } = exportAs('legal', 'export')
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' })
  const { tracks } = readManifest(file('export'))
  assert.equal(tracks.length, 4)
  for (const { name, kind, files } of tracks) {
    const exported = files.toSorted((a, b) => b.duration_seconds - a.duration_seconds)[0].name // a camera has one per resolution
    const path = file('export', exported)
    const probe = spawnSync('ffprobe', ['-v', 'error', '-count_frames', '-show_streams', '-of', 'json', path], { encoding: 'utf8' })
    assert.equal(probe.stderr, '', exported)
    assert.ok(Number(JSON.parse(probe.stdout).streams[0].nb_read_frames) > 5, exported)
    if (kind === 'audio') assert.ok(Math.abs(measureTone(path) - tones[name]) <= 20, `${name}: ${measureTone(path)} Hz`)
  }
})

// Row N5.
test('a Zero-Trust meeting cannot be recorded', { timeout }, async () => {
  const earlier = recordings()
  assert.equal(sotto('ctl', '-data', server.data, 'encryption', 'set', room, 'zero-trust').status, 0)
  await until('Ann knows', () => ann.do(() => window.sotto.state.encryption.pin === 'zero-trust'))
  const told = ann.meets('.notice', 'A Zero-Trust meeting cannot be recorded')
  await toggleRecording()
  await told
  assert.deepEqual(recordings(), earlier)
})
