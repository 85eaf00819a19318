// The captions connector with browsers: espeak-ng at the microphone, and pocketsphinx behind the transcription API.
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { approveConnector, officerFlags, runKms } from './approval.mjs'
import { agree } from './consent.mjs'
import { chromium, chromiumFlags, root, Server, until } from './lab.mjs'
import { checkScreen, joinMeeting, openPreview, phone, press } from './meetingui.mjs'
import { needsCommit, needsTool } from './require.mjs'

const release = '86d0511d'
const sentence = 'review the budget on monday'
const model = join(root, 'internal/lab/speechtest/model')
const options = { timeout: 240_000, skip: needsTool('espeak-ng') || needsTool('pocketsphinx_continuous') }
const work = mkdtempSync(join(tmpdir(), 'sotto-speech-'))
const server = new Server('captions.connector = true\n')
let requests = 0
let failing = false
let browser
let ann // the host, who speaks
let kei

async function transcribe(request) {
  const form = await new Response(await buffer(request), { headers: request.headers }).formData()
  const file = join(work, `${++requests}.wav`)
  writeFileSync(file, Buffer.from(await form.get('file').arrayBuffer()))
  const { stdout } = await promisify(execFile)('pocketsphinx_continuous', ['-infile', file, '-jsgf', 'grammar', '-dict', 'dictionary', '-dither', 'yes', '-logfn', '/dev/null'], { cwd: model })
  return stdout
}

const recognizer = createServer((request, response) => {
  if (failing) response.writeHead(503).end()
  else transcribe(request).then((text) => response.end(JSON.stringify({ text })), () => response.writeHead(500).end())
})

const listConnectors = async (person) => (await person.encryption()).members.filter((m) => m.connector)
const see = ({ page }, selector) => page.waitForSelector(selector, { timeout: 60_000 })
const seeCaption = (person) => see(person, `.captions p:has(b:has-text("Ann")):has-text("${sentence}")`)

before(async () => {
  if (options.skip) return
  const input = execFileSync('espeak-ng', ['-v', 'en-us', '-s', '140', '--stdout', sentence])
  execFileSync('ffmpeg', ['-v', 'error', '-i', '-', '-af', 'apad=pad_dur=2', '-ar', '48000', join(work, 'microphone.wav')], { input })
  await once(recognizer.listen(0, '127.0.0.1'), 'listening')
  await server.start()
  await approveConnector(server, 'captions', join(server.data, 'captions', 'service.key'))
  for (const officer of officerFlags(server)) runKms(server, 'settings', 'set', 'captions', `url=http://127.0.0.1:${recognizer.address().port}`, 'languages=ja,en,auto', officer)
  // With one audio process, echo cancellation would remove Ann's speech, which the other pages play.
  const separateEcho = `${chromiumFlags.find((flag) => flag.startsWith('--disable-features='))},ChromeWideEchoCancellation`
  browser = await chromium({ devices: 1, more: [separateEcho, `--use-file-for-fake-audio-capture=${join(work, 'microphone.wav')}`] })
  ann = await joinMeeting(await openPreview(browser, server, 'Ann', { off: ['camera'] }))
  kei = await joinMeeting(await openPreview(browser, server, '山田 恵', { host: ann, lang: 'ja', viewport: phone }))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  recognizer.close()
  rmSync(work, { recursive: true })
})

test('a host admits the connector, and everyone reads the speech under its speaker (P4)', options, async () => {
  await press(kei, 'more', 'captions')
  await press(ann, 'more', 'caption-settings')
  await see(ann, '[data-captioner=offered]:has-text("127.0.0.1")')
  await checkScreen(ann, 'captioner-start')
  await press(ann, 'start-captioner')
  await see(ann, '[data-captioner=running]')
  await ann.page.keyboard.press('Escape')
  await Promise.all([ann, kei].map(seeCaption))
  const [{ connector }] = await listConnectors(kei)
  assert.deepEqual([connector.kind, connector.destination, connector.certification.state], ['captions', '127.0.0.1', 'certified'])
  await ann.do(() => window.sotto.panel('people'))
  await see(ann, '.people li:has-text("Captions connector"):has-text("127.0.0.1")')
  assert.equal(await ann.page.isVisible('.recording-mark.broadcast'), false)
  await checkScreen(ann, 'captioner-running')
})

test('readers are told while the recognizer fails', options, async () => {
  failing = true
  const notice = await see(kei, '[data-hint=connector]:has-text("音声認識を利用できません")').finally(() => { failing = false })
  await checkScreen(kei, 'captioner-failing')
  await notice.waitForElementState('hidden', { timeout: 60_000 })
})

test('the host’s tab replaces a connector that has crashed', options, async () => {
  const [{ participant }] = await listConnectors(kei)
  const children = readdirSync(`/proc/${server.child.pid}/task`).flatMap((task) => readFileSync(`/proc/${server.child.pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? [])
  process.kill(Number(children.find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('\0captions\0child\0'))), 'SIGKILL')
  await until('a caption of another connector', () => kei.do((lost) => window.sotto.state.captions.some(({ from }) => from !== lost), participant), 90_000)
  assert.equal((await listConnectors(kei)).length, 1)
  for (const person of [ann, kei]) assert.deepEqual((await person.encryption()).alarms, [])
  assert.equal(await server.metric('sotto_signaling_e2ee_fallbacks_total'), 0)
})

test('the released web client asks its user, and shows the captions', { ...options, skip: options.skip || needsCommit(release) }, async (t) => {
  const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }
  const prepare = async (page) => {
    await page.context().grantPermissions(['camera', 'microphone', 'local-network-access'])
    await page.context().route(/\/(m|assets)\//, (route) => {
      const path = new URL(route.request().url()).pathname.replace(/^\/m\/.*/, '/index.html')
      return route.fulfill({ body: execFileSync('git', ['show', `${release}:web/dist${path}`], { cwd: root, maxBuffer: 1 << 26 }), contentType: types[extname(path)] })
    })
  }
  const old = await openPreview(browser, server, 'Old', { host: ann, prepare })
  t.after(() => old.close())
  await press(old, 'join')
  await agree(old)
  await press(old, 'more', 'captions-en')
  await seeCaption(old)
  assert.deepEqual((await old.encryption()).alarms, [])
})

test('a host stops the connector', options, async () => {
  await press(ann, 'more', 'caption-settings', 'stop-captioner')
  await see(ann, '[data-captioner=offered]')
  await until('the connector has lost the keys', async () => (await listConnectors(kei)).length === 0 && await server.metric('sotto_captions_meetings') === 0)
})
