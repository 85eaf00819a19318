// What the tests of live streams share: an RTMP server, and a look at what it has received.
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { pictures, until } from '../lab/index.ts'

/** The segments of two seconds in a directory, oldest first, without the one that is being written. */
export const listSegments = (dir) => readdirSync(dir).filter((name) => name.endsWith('.ts')).sort().slice(0, -1).map((name) => join(dir, name))

/** ffmpeg as an RTMP server for one connection. It warns of another key than the URL's. */
export function listenRtmp(url, dir) {
  mkdirSync(dir, { recursive: true })
  const child = spawn('ffmpeg', ['-v', 'warning', '-nostdin', '-listen', '1', '-i', url, '-c', 'copy', '-f', 'segment', '-segment_time', '2', join(dir, '%05d.ts')])
  const server = { dir, log: '', ended: false, close: () => child.kill('SIGKILL') }
  child.stderr.on('data', (text) => { server.log += text })
  child.once('exit', () => { server.ended = true })
  return server
}

function measureTone(segment, hz) {
  const band = `bandpass=f=${hz}:width_type=h:w=20`
  const { stderr } = spawnSync('ffmpeg', ['-i', segment, '-vn', '-af', `${band},${band},volumedetect`, '-f', 'null', '-'], { encoding: 'utf8' })
  return Number(/mean_volume: (\S+) dB/.exec(stderr)[1])
}

/** The share of the first frame that has the color of a made-up camera's wall, for each hue, and the share that is white. */
function measureColors(segment, hues) {
  const { stdout } = spawnSync('ffmpeg', ['-i', segment, '-frames:v', '1', '-s', '64x36', '-sws_flags', 'neighbor', '-pix_fmt', 'rgb24', '-f', 'rawvideo', '-'])
  const pixels = Array.from({ length: 64 * 36 }, (_, i) => [...stdout.subarray(3 * i, 3 * i + 3)])
  const share = (matches) => pixels.filter(matches).length / pixels.length
  const hasHue = (hue) => ([r, g, b]) => {
    const actual = Math.atan2(Math.sqrt(3) * (g - b), 2 * r - g - b) * 180 / Math.PI
    return Math.max(r, g, b) > 140 && Math.max(r, g, b) - Math.min(r, g, b) > 25 && (actual - hue + 730) % 360 < 45
  }
  return { walls: hues.map((hue) => share(hasHue(hue))), white: share((rgb) => Math.min(...rgb) > 235) }
}

/**
 * Waits for a new segment that shows and plays the people `present`, and neither the camera of those in `unseen` nor the tone of those in
 * `unheard`. `screen` asks for a shared screen that fills most of the frame. `picture` names a file for the frame.
 */
export async function awaitSegment(dir, present, { unseen = [], unheard = [], screen = false, picture } = {}) {
  const earlier = new Set(listSegments(dir))
  const seen = present.filter((p) => !unseen.includes(p))
  const segment = await until(`a segment with ${present.map((p) => p.name)}`, () => {
    const newest = listSegments(dir).at(-1)
    if (!newest || earlier.has(newest)) throw new Error(`no new segment after ${newest}; before: ${awaitSegment.last}`)
    earlier.add(newest)
    const { walls, white } = measureColors(newest, [...seen, ...unseen].map((p) => p.hue))
    const levels = [...present, ...unheard].map((p) => measureTone(newest, p.tone))
    awaitSegment.last = JSON.stringify({ walls, white, levels })
    return walls.every((share, i) => (i < seen.length ? share > 0.01 : share < 0.005)) && white > 0.4 === screen
      && levels.every((dB, i) => (i < present.length ? dB > -30 : dB < -45)) && newest
  }, 90_000)
  if (picture) spawnSync('ffmpeg', ['-y', '-i', segment, '-frames:v', '1', join(pictures, picture)])
  return segment
}

/** Opens the host's dialog, and fills it in once it says how the meeting would be protected. */
export async function fillStreamDialog({ page }, destination, key, protection) {
  if (!await page.isVisible('[data-dialog=stream]')) {
    await until('the menu offers a stream', async () => {
      await page.click('.controls [data-action=more]')
      if (await page.isVisible('.menu [data-action=stream]')) return true
      await page.keyboard.press('Escape')
      return false
    })
    await page.click('.menu [data-action=stream]')
  }
  await page.selectOption('#stream-destination', destination)
  // The dialog has no note about protection in an unencrypted meeting.
  if (protection === 'unencrypted') await page.waitForSelector('[data-dialog=stream] [data-protection]', { state: 'detached', timeout: 60_000 })
  else await page.waitForSelector(`[data-dialog=stream] [data-protection=${protection}]`, { timeout: 60_000 })
  if (key) await page.fill('#stream-key', key)
}

export const toggleStream = ({ page }) => page.click('[data-action=toggle-stream]')
export const awaitLive = ({ page }) => page.waitForSelector('[data-stream=live]', { timeout: 90_000 })

/** The streaming connectors in a person's MLS group. */
export const listConnectors = async (person) => (await person.encryption()).members.filter((m) => m.connector?.kind === 'streaming')
