// What the tests of encrypted videos share: a signed-in host who records, and a look at the decrypted video.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pictures, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'

const small = { width: 320, height: 180 }
const rate = 8000

/** Signs up the first account of a server, and starts a meeting with New meeting. Returns the host and the room. */
export async function startMeetingSignedIn(browser, server, name, fake) {
  const host = await browser.person(name, `${server.url}/?lang=en`, { ...small, ...fake })
  host.page.setDefaultTimeout(120_000)
  await Object.assign(new Device(), { name, page: host.page, email: `${name.toLowerCase()}@example.org` }).claim(server)
  await host.page.click('[data-action=new]')
  await host.page.click('[data-action=join]')
  await host.page.waitForSelector('.lock[data-protection=encrypted]', { state: 'attached' })
  return { host, room: new URL(host.page.url()).pathname.split('/').pop() }
}

export async function useMenu({ page }, action) {
  await until(`the menu offers ${action}`, async () => {
    await page.keyboard.press('Escape')
    await page.click('.controls [data-action=more]')
    return page.isVisible(`.menu [data-action=${action}]`)
  })
  await page.click(`.menu [data-action=${action}]`)
}

export async function setRecording(host, active) {
  await useMenu(host, 'record')
  await until(`the recording is ${active ? 'on' : 'off'}`, () => host.do((wanted) => window.sotto.state.recording.active === wanted, active))
}

/** Opens the host's list, and returns the row of the newest encrypted recording. */
export async function openNewestRecording(host) {
  await useMenu(host, 'recordings')
  return host.page.locator('dialog[open] li[data-state]').first()
}

/** Waits until a row is ready, and downloads its video. */
export async function downloadVideo({ page }, row, path) {
  await until('the video is ready', async () => await row.getAttribute('data-state') === 'ready', 300_000)
  const [download] = await Promise.all([page.waitForEvent('download'), row.locator('[data-action=download-video]').click()])
  await download.saveAs(path)
  return path
}

const decode = (file, ...output) => spawnSync('ffmpeg', ['-v', 'error', '-i', file, ...output, '-'], { maxBuffer: 1 << 28 }).stdout

/** The amplitude of a frequency, from 0 to 1: the median over the tenths of one second. */
function measureTone(samples, second, hz) {
  const tenths = Array.from({ length: 10 }, (_, tenth) => {
    let [re, im] = [0, 0]
    for (let i = second * rate + tenth * rate / 10, n = 0; n < rate / 10 && 2 * i < samples.length; i++, n++) {
      re += samples.readInt16LE(2 * i) * Math.cos(2 * Math.PI * hz * i / rate)
      im += samples.readInt16LE(2 * i) * Math.sin(2 * Math.PI * hz * i / rate)
    }
    return Math.hypot(re, im) / (rate / 20) / 32768
  })
  return tenths.sort((a, b) => a - b)[5]
}

/** The pixels of a frame that have the color of a made-up camera's wall, as a string. */
function findWall(frame, hue) {
  return Array.from({ length: frame.length / 3 }, (_, i) => {
    const [r, g, b] = frame.subarray(3 * i, 3 * i + 3)
    const actual = Math.atan2(Math.sqrt(3) * (g - b), 2 * r - g - b) * 180 / Math.PI
    return Number(Math.max(r, g, b) > 140 && Math.max(r, g, b) - Math.min(r, g, b) > 25 && (actual - hue + 730) % 360 < 45)
  }).join('')
}

/**
 * Decodes a video, and returns for each person one letter per second: `+` if it has the person's tone and moving image, `a` or `v` if
 * only one of them, and `-` if neither. `picture` names a file for a frame near the end.
 */
export function describeVideo(file, people, picture) {
  const probe = spawnSync('ffprobe', ['-v', 'error', '-show_streams', '-of', 'json', file], { encoding: 'utf8' })
  assert.equal(probe.stderr, '')
  assert.deepEqual(JSON.parse(probe.stdout).streams.map((s) => [s.codec_name, s.width]), [['h264', 1280], ['aac', undefined]])
  const [samples, pixels] = [decode(file, '-ac', '1', '-ar', String(rate), '-f', 's16le'), decode(file, '-vf', 'fps=1,scale=320:180', '-pix_fmt', 'rgb24', '-f', 'rawvideo')]
  const frameBytes = 320 * 180 * 3
  const frames = Array.from({ length: pixels.length / frameBytes }, (_, i) => pixels.subarray(i * frameBytes, (i + 1) * frameBytes))
  if (picture) spawnSync('ffmpeg', ['-y', '-i', file, '-ss', String(Math.max(0, frames.length - 2)), '-frames:v', '1', join(pictures, picture)])
  return Object.fromEntries(people.map(({ name, hue, tone }) => {
    const walls = frames.map((frame) => findWall(frame, hue))
    return [name, walls.slice(1).map((wall, second) => {
      const changed = [...wall].filter((pixel, i) => pixel !== walls[second][i]).length
      const seen = wall.replaceAll('0', '').length > wall.length / 20 && changed > 60
      return '-va+'[Number(seen) + 2 * Number(measureTone(samples, second, tone) > 0.02)]
    }).join('')]
  }))
}
