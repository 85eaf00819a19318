// A meeting in Chromium that its host has recorded: what everybody sees, and what is on disk afterwards.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { agree, isAsked } from '../core/e2ee/consent.mjs'
import { chromium, link, pausesOf, pauseWithin, pictures, sameSecurityCode, Server, until } from '../lab/index.ts'
import { joinMeeting, openPreview } from '../core/meetings/meetingui.mjs'
import { selected, unless } from '../suites.mjs'

const hls = mkdtempSync(join(tmpdir(), 'sotto-hls-'))
const server = new Server(`[recording]\nenabled = true\n[streaming]\ndestinations = ["Intranet=${hls}/"]\n`)
const fps = 12
const camera = { width: 640, height: 360, fps }
let cr
let room
let ann // the host
let ben
let recorded // the manifest of the second recording
const mark = (p) => p.do(() => {
  const m = document.querySelector('.recording-mark:has(.recording-dot)')
  return m !== null && !m.hidden && m.getBoundingClientRect().width > 0
})
const said = (p) => p.do(() => document.querySelector('.recording[role=status][aria-live]')?.innerText.trim())

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
}, { timeout: 120_000 })

after(async () => {
  await cr?.close()
  await server.stop()
  rmSync(hls, { recursive: true })
})

/** Begins the recording, or ends it. */
async function record(p) {
  await p.page.click('.controls [data-action=more]')
  await p.page.click('.menu [data-action=record]')
}

/** A track's files without the ciphertext that a slow client sends at the start of a recording. */
const listMediaFiles = ({ files }) => files.slice(files[0]?.opaque ? 1 : 0)

/** The length of a track's media in seconds. Video continues in a new file when its resolution changes. */
const measureMedia = (track) => listMediaFiles(track).reduce((sum, file) => sum + file.duration_seconds, 0)

function readLatestManifest() {
  const directory = join(server.data, 'recordings')
  return JSON.parse(readFileSync(join(directory, readdirSync(directory).sort().at(-1), 'manifest.json'), 'utf8'))
}

/** Waits until the running recording has this much audio and video of Ann and Ben, and a sender report for each track. */
const awaitMedia = (seconds) => until('every track has media', () => {
  const { state, tracks } = readLatestManifest()
  const ready = tracks.filter((track) => ['Ann', 'Ben'].includes(track.name) && track.sync === 'sender-reports' && measureMedia(track) > seconds)
  return state !== 'finished' && ready.length === 4
})

/** The page may learn of the end before the manifest is written. */
const awaitFinished = () => until('the recording ends', () => readLatestManifest().state === 'finished' && readLatestManifest())

test('the host has the meeting recorded, and everybody sees it', { timeout: 240_000 }, async () => {
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200, ...camera })
  await ann.page.fill('input[autocomplete=name]', 'Ann')
  await ann.page.click('[data-action=new]')
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  await until('the camera', () => ann.do(() => !!document.querySelector('video')?.videoWidth))
  await ann.page.click('[data-action=join]')
  await until('Ann is in', async () => (await ann.state()).media === 'connected')
  room = new URL(ann.page.url()).pathname.split('/').pop()
  ben = await cr.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, ...camera })
  for (const [p, o] of [[ann, ben], [ben, ann]]) await p.seesAndHears([o])
  assert.equal(await mark(ann) || await mark(ben), false)
  await ben.page.click('.controls [data-action=more]')
  assert.equal(await ben.page.locator('.menu [data-action=settings]').isVisible(), true)
  assert.equal(await ben.page.locator('.menu [data-action=record]').count(), 0)
  await ben.page.keyboard.press('Escape')

  await record(ann)
  await agree(ann) // the host confirms the fallback, and is not asked again
  for (const p of [ann, ben]) await until(`${p.name} sees the mark`, () => mark(p))
  assert.equal(await isAsked(ann), false)
  await ann.page.waitForSelector('.strip.unrecorded:has-text("Ben. They send nothing until they agree")')
  await agree(ben)
  await ann.page.waitForSelector('.strip.unrecorded', { state: 'hidden' })
  assert.match(await said(ben), /being recorded/)
  await until('no notices are left', () => ann.do(() => window.sotto.state.notices.length === 0))
  await ann.page.screenshot({ path: join(pictures, 'recording.png') })
})

test('who comes later sees it, in Japanese too', { timeout: 120_000 }, async () => {
  const kei = await cr.person('Kei', link(server, room, 'Kei').replace('lang=en', 'lang=ja'), { tone: 659, hue: 90, ...camera })
  await until('Kei sees the mark', () => mark(kei))
  assert.match(await said(kei), /録画されています/)
  await kei.page.close()
})

test('the files play, and audio and video are placed by sender reports', { timeout: 90_000 }, async () => {
  for (const p of [ann, ben]) await p.do(() => { window.seen.draws = [] })
  await awaitMedia(10)
  const told = ben.meets('.notice', 'Recording stopped')
  const stop = Date.now()
  await record(ann)
  for (const p of [ann, ben]) await until(`${p.name} sees the mark go`, async () => !(await mark(p)))
  const stopped = Date.now()
  await told
  const manifest = await awaitFinished()
  const folder = join(server.data, 'recordings', manifest.id)
  for (const p of [ann, ben]) {
    const { name } = p
    const tracks = manifest.tracks.filter((t) => t.name === name)
    assert.deepEqual(tracks.map((t) => t.source).sort(), ['camera', 'microphone'])
    for (const t of tracks) {
      assert.equal(t.sync, 'sender-reports')
      for (const f of listMediaFiles(t)) {
        assert.equal(f.opaque, false)
        const out = spawnSync('ffprobe', ['-v', 'error', '-count_frames', '-show_streams', '-show_format', '-of', 'json', join(folder, f.name)], { encoding: 'utf8' })
        assert.equal(out.stderr, '', f.name)
        const { streams: [stream], format } = JSON.parse(out.stdout)
        assert.ok(Number(stream.nb_read_frames) > (listMediaFiles(t).length > 1 ? 0 : 20), `${f.name}: ${stream.nb_read_frames} frames`)
        assert.ok(Math.abs(Number(format.duration ?? 0) - f.duration_seconds) < 0.1, `${f.name} lasts ${format.duration}, ${f.duration_seconds} by the manifest`)
      }
    }
    const ends = tracks.map((t) => t.offset_seconds + t.files.at(-1).offset_seconds + t.files.at(-1).duration_seconds)
    const pause = pauseWithin(pausesOf(await p.do(() => window.seen.draws), 1000 / fps, 400), stop, stopped) / 1000 // of a busy machine's camera
    if (selected('timing')) assert.ok(Math.abs(ends[0] - ends[1]) < 0.3 + pause, `${name}: tracks end ${ends[0]} and ${ends[1]} s into it`)
  }
})

/** Gives this appliance's export the normal priority. At the lowest one, its duration depends on the tests that run beside this file. */
function raiseExportPriority() {
  for (const pid of readdirSync('/proc').filter(Number)) {
    try {
      if (readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(join(server.data, 'recordings/.export'))) spawnSync('renice', ['0', '-g', pid])
    } catch {
      // The process has exited.
    }
  }
}

/** Clicks a control of the recordings dialog and returns the path of the file that the browser saves. */
async function download(p, action) {
  const timer = setInterval(raiseExportPriority, 1000)
  const [file] = await Promise.all([p.page.waitForEvent('download', { timeout: 200_000 }), p.page.click(`.recordings li:first-child [data-action=${action}]`)])
    .finally(() => clearInterval(timer))
  const path = join(server.data, file.suggestedFilename())
  await file.saveAs(path)
  return path
}

/** The mean level of a narrow band in dB, optionally between two times. */
function measureTone(path, hz, span) {
  const band = `bandpass=f=${hz}:width_type=h:w=20`
  const trim = span ? `atrim=${span.join(':')},` : ''
  const { stderr } = spawnSync('ffmpeg', ['-i', path, '-vn', '-af', `${trim}${band},${band},volumedetect`, '-f', 'null', '-'], { encoding: 'utf8' })
  const level = /mean_volume: (\S+) dB/.exec(stderr)
  assert.ok(level, stderr)
  return Number(level[1])
}

test('the host downloads a video with every tone and the right duration (C8)', { timeout: 240_000 }, async (t) => {
  await ben.page.click('.controls [data-action=more]')
  assert.equal(await ben.page.locator('.menu [data-action=recordings]').count(), 0)
  await sameSecurityCode([ann, ben]) // until then the earlier consent holds, and nobody is asked
  await record(ann)
  await agree(ann, ben)
  await until('the recording starts', () => mark(ann))
  await awaitMedia(3)
  await record(ann)
  recorded = await awaitFinished()
  await ben.page.close()
  await ann.page.click('.controls [data-action=more]')
  await ann.page.click('.menu [data-action=recordings]')
  const video = await download(ann, 'download-video')
  await ann.page.screenshot({ path: join(pictures, 'recordings.png') })
  const { streams, format } = JSON.parse(spawnSync('ffprobe', ['-v', 'error', '-show_streams', '-show_format', '-of', 'json', video], { encoding: 'utf8' }).stdout)
  assert.deepEqual(streams.map((s) => s.codec_name), ['h264', 'aac'])
  const seconds = (Date.parse(recorded.ended_at) - Date.parse(recorded.started_at)) / 1000
  assert.ok(Math.abs(format.duration - seconds) < 0.15, `the video lasts ${format.duration} s, the recording ${seconds} s`)
  const noise = measureTone(video, 2900)
  for (const [name, hz] of [['Ann', 523], ['Ben', 784]]) {
    const [file] = listMediaFiles(recorded.tracks.find((track) => track.name === name && track.kind === 'audio'))
    const sent = measureTone(join(server.data, 'recordings', recorded.id, file.name), hz) + 10 * Math.log10(file.duration_seconds / seconds)
    const mixed = measureTone(video, hz)
    t.diagnostic(`${hz} Hz: ${mixed} dB in the video, ${sent.toFixed(1)} dB in its track; noise ${noise} dB`)
    assert.ok(Math.abs(mixed - sent) < 3 && mixed > noise + 15, `${name}'s tone has ${mixed} dB in the video and ${sent} dB in its track; noise ${noise} dB`)
  }
  spawnSync('ffmpeg', ['-y', '-sseof', '-2', '-i', video, '-frames:v', '1', join(pictures, 'recording-video.png')])
})

test('the host streams the meeting as HLS', { timeout: 120_000, skip: unless('browsers') }, async () => {
  await ann.page.click('[data-dialog=recordings] [data-action=close]')
  await ann.page.click('.controls [data-action=more]')
  await ann.page.click('.menu [data-action=stream]')
  await ann.page.fill('#stream-key', 'town-hall')
  await ann.page.screenshot({ path: join(pictures, 'stream.png') })
  await ann.page.click('[data-action=toggle-stream]')
  await agree(ann)
  await ann.page.waitForSelector('[data-stream=live]', { timeout: 60_000 })
  assert.equal(await ann.page.locator('.recording-mark.broadcast').isVisible(), true)
  const playlist = join(hls, 'town-hall', 'index.m3u8')
  await until('a segment has Ann’s tone and camera', () => {
    const name = existsSync(playlist) && readFileSync(playlist, 'utf8').trim().split('\n').at(-1)
    if (!name) return false
    const segment = join(hls, 'town-hall', name)
    const { stdout: [r, g, b] } = spawnSync('ffmpeg', ['-i', segment, '-frames:v', '1', '-vf', 'crop=620:340:10:190', '-s', '1x1', '-pix_fmt', 'rgb24', '-f', 'rawvideo', '-'])
    return measureTone(segment, 523) > -50 && Math.max(r, g, b) - Math.min(r, g, b) > 15
  }, 60_000)
  await ann.page.click('[data-action=toggle-stream]')
  await ann.page.waitForSelector('.recording-mark.broadcast', { state: 'hidden' })
})

test('the start page offers the recording after the meeting', { timeout: 60_000 }, async () => {
  await ann.page.goto(`${server.url}/?lang=ja`)
  await ann.page.click('.start [data-action=recordings]')
  assert.ok(readFileSync(await download(ann, 'download-tracks')).includes(`${recorded.id}/manifest.json`))
  await ann.page.screenshot({ path: join(pictures, 'recordings-ja.png') })
})

/** The difference between the strongest and the weakest colour channel of a video's frame: 0 if it is black or grey. */
function measureColour(path, seconds) {
  const { stdout } = spawnSync('ffmpeg', ['-ss', String(seconds), '-i', path, '-frames:v', '1', '-s', '1x1', '-pix_fmt', 'rgb24', '-f', 'rawvideo', '-'])
  return Math.max(...stdout) - Math.min(...stdout)
}

/** Starts a browser whose own fake microphone plays Ben's tone. The tone pulses, because noise suppression removes a steady one. */
async function launchWithTone(t) {
  const path = join(server.data, 'tone.wav')
  if (!existsSync(path)) execFileSync('ffmpeg', ['-v', 'error', '-f', 'lavfi', '-i', 'aevalsrc=0.4*sin(2*PI*784*t)*max(0\\,sin(2*PI*2*t)):s=48000:d=4', path])
  const browser = await chromium({ devices: '1,fps=8', more: [`--use-file-for-fake-audio-capture=${path}`] })
  t.after(() => browser.close())
  return browser
}

/** Starts an encrypted meeting in which only Ben sends. He has a browser of his own, which can be stopped without Ann's. */
async function meetWithGuest(t) {
  await cr.close() // frees the CPU of the earlier tests' pages
  ann = await joinMeeting(await openPreview(await launchWithTone(t), server, 'Ann'))
  ben = await joinMeeting(await openPreview(await launchWithTone(t), server, 'Ben', { host: ann, off: [] }))
  await sameSecurityCode([ann, ben])
  await until('Ann receives Ben', async () => {
    const received = await ann.received()
    return received['Ben camera']?.frames > 0 && received['Ben microphone']?.packets > 0
  })
}

/** Starts the meeting and pauses Ben's page. It returns the function that resumes the page. */
async function meetWithPausedGuest(t) {
  await meetWithGuest(t)
  const debug = await ben.page.context().newCDPSession(ben.page)
  await debug.send('Debugger.enable')
  await Promise.all([new Promise((resolve) => debug.once('Debugger.paused', resolve)), debug.send('Debugger.pause')])
  return () => debug.send('Debugger.resume')
}

test('a participant whose page is paused when the recording starts is reported to the host, and recorded once it resumes', { timeout: 300_000, skip: unless('browsers') }, async (t) => {
  const resume = await meetWithPausedGuest(t)
  await record(ann)
  await agree(ann)
  await until('the recording starts', () => mark(ann))
  const directory = join(server.data, 'recordings', readdirSync(join(server.data, 'recordings')).sort().at(-1))
  const readManifest = () => JSON.parse(readFileSync(join(directory, 'manifest.json'), 'utf8'))
  const listTracks = () => readManifest().tracks.filter((track) => track.name === 'Ben')
  const haveFiles = (opaque, seconds) => listTracks().filter((track) => track.files.some((f) => f.opaque === opaque && f.duration_seconds > seconds)).length === 2
  await until('Ben’s audio and video are stored as ciphertext', () => haveFiles(true, 1), 30_000)
  const warning = ann.page.locator('.strip.unrecorded')
  await until('the host is warned', async () => /^Not being recorded: Ben \(audio and video\)/.test(await warning.innerText()) && warning.isVisible(), 10_000)
  await ann.page.screenshot({ path: join(pictures, 'unrecorded.png') })
  const resumed = (Date.now() - Date.parse(readManifest().started_at)) / 1000
  await resume()
  await agree(ben)
  await until('Ben’s audio and video are recorded', () => haveFiles(false, 3), 30_000)
  assert.equal(await warning.isVisible(), false)
  await record(ann)
  await until('the recording ends', () => readManifest().state === 'finished')
  await ben.page.close()

  const starts = {}
  for (const track of listTracks()) {
    const [ciphertext, ...media] = track.files
    assert.deepEqual(track.files.map((f) => f.opaque), [true, ...media.map(() => false)])
    assert.equal(track.sync, 'sender-reports')
    starts[track.kind] = track.offset_seconds + media[0].offset_seconds
    assert.ok(starts[track.kind] > resumed - 1, `${track.kind} from ${starts[track.kind]} s, although Ben resumed at ${resumed} s`)
    const gap = media[0].offset_seconds - ciphertext.offset_seconds - ciphertext.duration_seconds
    t.diagnostic(`${track.kind}: recorded from ${starts[track.kind].toFixed(2)} s, ${gap.toFixed(2)} s after its last ciphertext; resumed at ${resumed} s`)
    for (const f of media) assert.equal(spawnSync('ffprobe', ['-v', 'error', '-count_frames', '-show_streams', join(directory, f.name)], { encoding: 'utf8' }).stderr, '', f.name)
  }
  await ann.page.click('.controls [data-action=more]')
  await ann.page.click('.menu [data-action=recordings]')
  const video = await download(ann, 'download-video')
  const [before, after] = [[0, starts.audio - 0.2], [starts.audio + 0.2, starts.audio + 2]].map((span) => measureTone(video, 784, span))
  assert.ok(after > before + 15 && after > -40, `Ben’s tone: ${before} dB before the first plaintext, ${after} dB after it`)
  const colours = [starts.video - 0.5, starts.video + 0.5].map((seconds) => measureColour(video, seconds))
  assert.ok(colours[0] < 20 && colours[1] > 40, `colour before and after Ben’s first frame: ${colours}`)
})

/** Returns the process IDs of the renderers of a person's browser. */
async function listRenderers(p) {
  const session = await p.page.context().browser().newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  return processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => id)
}

test('a participant whose renderer is stopped when the recording starts is reported to the host, and in sync once it continues', { timeout: 240_000, skip: unless('browsers') }, async (t) => {
  await meetWithGuest(t)
  const renderers = await listRenderers(ben)
  const warning = ann.page.locator('.strip.unrecorded')
  for (const pid of renderers) process.kill(pid, 'SIGSTOP')
  try {
    await record(ann)
    await agree(ann)
    await until('the recording starts', () => mark(ann))
    await until('the host is warned', async () => await warning.isVisible() && /^Not being recorded: Ben \(audio and video\)/.test(await warning.innerText()), 10_000)
  } finally {
    for (const pid of renderers) process.kill(pid, 'SIGCONT')
  }
  const continuedAt = Date.now()
  await agree(ben)
  const path = join(server.data, 'recordings', readdirSync(join(server.data, 'recordings')).sort().at(-1), 'manifest.json')
  const readManifest = () => JSON.parse(readFileSync(path, 'utf8'))
  const listTracks = () => readManifest().tracks.filter((track) => track.name === 'Ben')
  const isRecorded = (track) => track.clock?.reports >= 4 && track.files.some((f) => !f.opaque && f.duration_seconds > 5)
  await until('Ben’s audio and video are recorded', () => listTracks().filter(isRecorded).length === 2, 60_000)
  await until('the warning ends', async () => !(await warning.isVisible()), 10_000)
  await record(ann)
  await until('the recording ends', () => readManifest().state === 'finished')

  const continued = (continuedAt - Date.parse(readManifest().started_at)) / 1000
  const ends = listTracks().map((track) => {
    const last = track.files.at(-1)
    const start = track.offset_seconds + track.files.find((f) => !f.opaque).offset_seconds
    const end = track.offset_seconds + last.offset_seconds + last.duration_seconds
    const summary = `${track.kind}: offset ${track.offset_seconds} s, media from ${start.toFixed(2)} s to ${end.toFixed(2)} s, drift ${track.clock.drift_ppm.toFixed(0)} ppm; sent from ${continued} s to ${track.end_seconds} s`
    t.diagnostic(summary)
    assert.equal(track.sync, 'sender-reports')
    assert.ok(Math.abs(end - track.end_seconds) < 1.5, summary)
    if (track.kind === 'video') assert.ok(track.offset_seconds > 0 && start > continued - 2, summary) // audio may begin with a backlog
    return end
  })
  assert.ok(Math.abs(ends[0] - ends[1]) < 1, `the tracks end at ${ends} s`)
})

test('a participant whose page is paused when a stream starts is streamed once it resumes', { timeout: 180_000, skip: unless('browsers') }, async (t) => {
  const resume = await meetWithPausedGuest(t)
  await ann.page.click('.controls [data-action=more]')
  await ann.page.click('.menu [data-action=stream]')
  await ann.page.fill('#stream-key', 'paused')
  await ann.page.click('[data-action=toggle-stream]')
  await agree(ann)
  await ann.page.waitForSelector('[data-stream=live]', { timeout: 60_000 })
  const playlist = join(hls, 'paused', 'index.m3u8')
  const findSegment = () => existsSync(playlist) && join(hls, 'paused', readFileSync(playlist, 'utf8').trim().split('\n').at(-1))
  await until('the first segment', findSegment)
  await resume()
  await agree(ben)
  await until('a segment has Ben’s tone and the green of the fake camera', () => {
    const segment = findSegment()
    const { stdout } = spawnSync('ffmpeg', ['-i', segment, '-frames:v', '1', '-s', '16x9', '-pix_fmt', 'rgb24', '-f', 'rawvideo', '-'])
    const green = Array.from({ length: 16 * 9 }, (_, i) => stdout.subarray(3 * i, 3 * i + 3)).filter(([r, g, b]) => g > 100 && r < 30 && b < 30)
    spawnSync('ffmpeg', ['-y', '-i', segment, '-frames:v', '1', join(pictures, 'stream-resumed.png')])
    // Ben's tile is a quarter of the frame.
    return green.length > 24 && measureTone(segment, 784) > -40
  }, 30_000)
})
