// A presented whiteboard is in the encrypted video, which compliance can open after the tracks are deleted.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { approveConnector, officerFlags, runKms } from '../core/e2ee/approval.mjs'
import { chromium, pictures, Server, until } from '../lab/index.ts'
import { call } from '../recording/library.mjs'
import { press } from '../core/meetings/meetingui.mjs'
import { Device } from '../messaging/messaging.mjs'
import { needsTool } from '../lab/require.mjs'
import { addText, openMeetingBoard, switchWhiteboards } from './whiteboard.mjs'

const config = '[recording]\nenabled = true\n'

function approveExports(server) {
  const [[olga, otto], keyFile] = [officerFlags(server), join(server.data, 'legal.key')]
  const [, key] = /agree \S+ (\S+)/.exec(runKms(server, 'services', 'add', 'legal', '--type=ediscovery', `--key-file=${keyFile}`, olga))
  runKms(server, 'services', 'agree', 'legal', key, otto)
  for (const officer of [olga, otto]) runKms(server, 'consent', 'ediscovery', 'on', officer)
  return ['--service=legal', `--key-file=${keyFile}`]
}

/** Returns the highest share of white pixels, and of a note's yellow ones, in any frame. */
function measureColors(file) {
  const pixels = execFileSync('ffmpeg', ['-v', 'error', '-i', file, '-vf', 'fps=2,scale=64:36', '-pix_fmt', 'rgb24', '-f', 'rawvideo', '-'])
  const frames = Array.from({ length: pixels.length / (64 * 36 * 3) }, (_, i) => Array.from({ length: 64 * 36 }, (_, j) => pixels.subarray(3 * (64 * 36 * i + j))))
  const findShare = (matches) => Math.max(...frames.map((frame) => frame.filter(matches).length / frame.length))
  return { white: findShare(([r, g, b]) => Math.min(r, g, b) > 235), yellow: findShare(([r, g, b]) => r > 200 && g > 180 && b < r - 40) }
}

test('a presented whiteboard is in the video, which outlasts the tracks', { timeout: 400_000, skip: needsTool('ffmpeg') }, async (t) => {
  const server = new Server(config)
  const [browser] = await Promise.all([chromium(), server.start()])
  t.after(() => Promise.all([browser.close(), server.stop()]))
  await approveConnector(server, 'recorder', join(server.data, 'recorder/service.key'))
  const ann = await Device.open(browser, server, 'Ann Moreau', '/', { width: 320, height: 180, fps: 5 })
  await ann.claim(server)
  await switchWhiteboards(server, 'on')
  const { page } = ann
  const start = new Date(Date.now() + 3600_000).toISOString().slice(0, 16)
  const { room } = await call(page, 'POST', '/api/v1/schedule', { title: 'Weekly', start, timeZone: 'UTC', minutes: 30, repeat: 'weekly' })
  await page.goto(`${server.url}/m/${room}`)
  await page.click('[data-action=join]')
  await page.waitForSelector('.lock[data-protection=encrypted]', { state: 'attached' })
  await page.evaluate(() => Promise.all([window.sotto.microphone(false), window.sotto.camera(false)]))
  await openMeetingBoard(ann)
  await addText(ann, 'note', [0, 0], 'Ship in March')
  await press(ann, 'board-present', 'more', 'record')
  await ann.see('.board-presenter', 'it is being recorded')
  await pause(6000)
  await page.screenshot({ path: join(pictures, 'whiteboard-recorded.png') })
  await press(ann, 'more', 'record')
  await until('the share ends with the recording', () => page.evaluate(() => !window.sotto.state.own.screen.on))
  await page.waitForSelector('[data-action=board-stop-presenting]')
  await until('the video is ready', async () => (await call(page, 'POST', '/api/v1/library', {})).entries[0]?.state === 'ready', 300_000)
  await page.context().close()

  const part = join(server.data, 'recordings', readdirSync(join(server.data, 'recordings')).find((name) => !name.includes('.')))
  await server.kill()
  const manifest = join(part, 'manifest.json')
  writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => new Date(Date.parse(time) - 3 * 86_400_000).toJSON()))
  writeFileSync(server.config, `${config}tracks_keep_days = 2\n`)
  await server.start()
  await until('the tracks are deleted', () => readdirSync(part).includes('tracks-deleted.txt'))
  assert.deepEqual(readdirSync(part).filter((name) => name.includes('.rtp')), [])

  const video = join(server.data, 'export.mp4')
  execFileSync(server.binary, ['recording', 'export', part, video, '--data', server.data, ...approveExports(server)])
  execFileSync('ffmpeg', ['-v', 'error', '-y', '-sseof', '-2', '-i', video, '-frames:v', '1', join(pictures, 'whiteboard-video.png')])
  const { white, yellow } = measureColors(video)
  assert.ok(white > 0.3 && yellow > 0.003, JSON.stringify({ white, yellow }))
})
