// The video of an encrypted recording, made by a connector on another machine that is killed at the worst times.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { consentDialog, decline } from '../core/e2ee/consent.mjs'
import { chromium, link, pictures, sameSecurityCode, Server, spawnWatched, until } from '../lab/index.ts'
import { contentsOf, search } from '../lab/secrets.mjs'
import { describeVideo, downloadVideo, openNewestRecording, setRecording, startMeetingSignedIn, useMenu } from './video.mjs'

const scratch = mkdtempSync(join(tmpdir(), 'sotto-video-'))
const tokenFile = join(scratch, 'token')
writeFileSync(tokenFile, randomBytes(16).toString('hex'))
const server = new Server(`[recording]\nenabled = true\nconnector_token_file = "${tokenFile}"\n`)
const timeout = 600_000
let cr
let ann // the host
let ben
let connector

/** Starts a connector with a directory of its own, and waits until it has dialed in. */
async function startConnector(name) {
  const dir = join(scratch, name)
  const child = spawnWatched(server.binary, [
    'recording', 'serve', '--data', dir, '--kms-roots', join(server.data, 'kms-certificate.pem'),
    '--server', server.url, '--token-file', tokenFile, '--server-roots', join(server.data, 'tls/cert.pem'),
  ], { stdio: ['ignore', 'ignore', 'pipe'] })
  const exited = once(child, 'exit')
  const started = { dir, log: '', kill: () => child.kill('SIGKILL') && exited }
  child.stderr.on('data', (text) => { started.log += text })
  connector = started
  await until('the connector has dialed in', () => started.log.includes('connected to the appliance'))
}

const approve = () => approveConnector(server, 'recorder', join(connector.dir, 'service.key'))
const countLateCommits = () => server.metric('sotto_signaling_e2ee_commit_timeouts_total')
const shot = (name) => ann.page.screenshot({ path: join(pictures, name) })

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
  const { host, room } = await startMeetingSignedIn(cr, server, 'Ann', { tone: 523, hue: 200 })
  ann = host
  ben = await cr.person('Ben', link(server, room, 'Ben', '&codec=h264'), { tone: 784, hue: 90, width: 320, height: 180 })
  await sameSecurityCode([ann, ben])
}, { timeout })

after(async () => {
  if (process.env.SOTTO_LAB_LOGS) console.log(server.log, connector?.log)
  await Promise.all([cr?.close(), connector?.kill()])
  await server.stop()
  rmSync(scratch, { recursive: true })
})

test('without a connector the host is told why, and the meeting stays encrypted', { timeout }, async () => {
  await useMenu(ann, 'record')
  await ann.meets(consentDialog, 'The encrypted recorder is not responding')
  await decline(ann)
  assert.deepEqual([(await ben.encryption()).mode, readdirSync(join(server.data, 'recordings'))], ['encrypted', []])
})

test('a remote connector that is killed while recording and while rendering makes the video (ME9, P4, N10)', { timeout }, async (t) => {
  await startConnector('first')
  await approve()
  await setRecording(ann, true)
  await pause(5000)
  const lateBefore = await countLateCommits()
  await connector.kill()
  await ann.meets('.strip.unrecorded:not([hidden])', 'The recorder is reconnecting')
  await Promise.all([shot('recorder-lost.png'), startConnector('first')])
  await ann.page.waitForSelector('.strip.unrecorded', { state: 'hidden' })
  // If the host adds the connector late, the senders use an epoch without it, and the video has a gap.
  t.diagnostic(`late commits during the outage: ${await countLateCommits() - lateBefore}`)
  await pause(6000)
  const told = ann.meets('.notice', 'The video is being prepared')
  await Promise.all([setRecording(ann, false), until('the connector renders', () => connector.log.includes('video started')).then(() => connector.kill())])
  await told
  assert.doesNotMatch(connector.log, /video finished/)
  for (const name of readdirSync(join(connector.dir, 'spool/0'))) assert.match(name, /\.rtp$|^manifest\.json$|^mediakeys\.jsonl$/)

  await startConnector('first')
  const row = await openNewestRecording(ann)
  const video = await downloadVideo(ann, row, join(scratch, 'first.mp4'))
  await shot('recorder-ready.png')
  assert.doesNotMatch(await row.textContent(), /is missing/)
  const seconds = describeVideo(video, [ann, ben], 'recorder-video.png')
  t.diagnostic(JSON.stringify(seconds))
  for (const letters of Object.values(seconds)) assert.match(letters, /^.?[^-]{10,}.?$/, 'media during the outage')
  await until('the connector has removed the ciphertext', () => !existsSync(join(connector.dir, 'spool')))

  const plaintext = readFileSync(video)
  const needles = { video: Array.from({ length: 200 }, (_, i) => Math.floor((i + 1) * plaintext.length / 202)).map((at) => plaintext.subarray(at, at + 32)).filter((x) => new Set(x).size > 24) }
  assert.deepEqual(search([plaintext], needles), ['video'])
  assert.deepEqual(search(contentsOf(server, [server.child.pid]), needles), [])
  for (const p of [ann, ben]) assert.deepEqual((await p.encryption()).alarms, [])
  assert.equal(await server.metric('sotto_recording_connector_rejected_keys_total'), 0)
})

test('after an upgrade and the loss of the connector\'s key, Try again has another connector make one video', { timeout }, async (t) => {
  await setRecording(ann, true)
  await pause(4000)
  await promisify(execFile)(server.binary, ['ctl', '--data', server.data, 'node', 'upgrade'])
  await until('the connector has followed the upgrade', () => server.log.split('recording connector reattached').length > 2)
  await pause(4000)
  await Promise.all([setRecording(ann, false), until('the connector renders', () => connector.log.split('video started').length > 2).then(() => connector.kill())])
  await startConnector('second')
  await approve()
  const row = await openNewestRecording(ann)
  await row.getByText('No recording service has the key').waitFor()
  await shot('recorder-key-lost.png')
  await row.locator('[data-action=retry-video]').click()
  const seconds = describeVideo(await downloadVideo(ann, row, join(scratch, 'second.mp4')), [ann, ben])
  t.diagnostic(JSON.stringify(seconds))
  for (const letters of Object.values(seconds)) for (const part of [letters.slice(0, 4), letters.slice(-4)]) assert.match(part, /\+\+/, letters)
  assert.match(connector.log, /video started.* parts=2/)
  assert.equal(connector.log.split('connected to the appliance').length, 2, 'the link is stable')
})
