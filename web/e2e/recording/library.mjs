// Helpers for the tests of stored recordings. The page helpers work in Chromium and in Firefox.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { closeSync, existsSync, mkdirSync, openSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../lab/index.ts'
import { buildProgram } from '../lab/programs.mjs'
import { password } from '../messaging/messaging.mjs'

/** The planted video repeats after this many seconds, during which its corner fades from black to white. */
export const loopSeconds = 20

export const click = (page, selector) => until(`${selector} can be clicked`, () => page.evaluate((s) => {
  const element = [...document.querySelectorAll(s)].find((e) => e.checkVisibility() && !e.disabled)
  element?.click()
  return element !== undefined
}, selector))

export const see = (page, selector, text = '') => until(`${selector} shows "${text}"`, () => page.evaluate(([s, t]) =>
  [...document.querySelectorAll(s)].some((e) => e.checkVisibility() && e.textContent.includes(t)), [selector, text]))

export const listTitles = (page) => page.evaluate(() => [...document.querySelectorAll('.recordings li strong:first-child')].filter((e) => e.checkVisibility()).map((e) => e.textContent))

/** Opens the start page in a new browser profile, and signs in there. */
export async function signIn(browser, server, email, options = {}) {
  const { page } = await browser.person(email, `${server.url}/`, { tone: 440, hue: 200, width: 320, height: 180, kiosk: false, scheme: 'light', ...options })
  await until('the account service is known', () => page.evaluate(() => window.sotto.account.state.service === 'there'))
  await page.evaluate(([e, p]) => window.sotto.account.do.signIn(e, p), [email, password])
  return page
}

export async function openList(page) {
  await click(page, 'a[href="/recordings"]')
  await see(page, '[data-view=recordings]')
}

/** Calls an API of the appliance as the page's user. */
export const call = (page, method, path, body) => page.evaluate(async ([method, path, body]) => {
  const send = async (refused) => fetch(path, {
    method, body: body && JSON.stringify(body), headers: { 'content-type': 'application/json', ...await window.sotto.account.do.authorization(method, path, refused) },
  })
  const first = await send(null)
  const response = first.status === 401 ? await send({ authorization: '', nonce: first.headers.get('dpop-nonce') ?? '' }) : first
  return { status: response.status, ...await response.json() }
}, [method, path, body])

/** Returns "released", or the code with which the KMS refuses a key to the page's user. */
export const fetchKey = (page, uri) => page.evaluate((u) => window.sotto.account.keys.key(u).then(() => 'released', (e) => e.code), uri)

/** Clicks Play in a row, and returns the milliseconds until the video has advanced past its first frame. */
export async function play(page, row = ':first-child') {
  await see(page, `.recordings li${row} [data-action=play]`)
  const result = await page.evaluate((selector) => new Promise((resolve) => {
    const started = performance.now()
    document.querySelector(selector).click()
    const check = () => {
      const dialog = document.querySelector('[data-dialog=recording-player][open]')
      if (!dialog) return resolve('the player is not open')
      const [video, problem] = [dialog.querySelector('video'), dialog.querySelector('.problem')]
      if (problem) resolve(problem.textContent)
      else if (video.videoWidth > 0 && video.readyState >= 2 && video.played.length > 0 && video.played.end(0) > video.played.start(0)) resolve(performance.now() - started)
      else if (performance.now() - started > 60_000) resolve(`nothing plays; readyState ${video.readyState}`)
      else setTimeout(check, 5)
    }
    setTimeout(check) // the dialog is rendered in a microtask
  }), `.recordings li${row} [data-action=play]`)
  assert.equal(typeof result, 'number', result)
  return result
}

export const readPlayer = (page) => page.evaluate(() => {
  const video = document.querySelector('[data-dialog=recording-player] video')
  const context = Object.assign(document.createElement('canvas'), { width: video.videoWidth || 1, height: video.videoHeight || 1 }).getContext('2d')
  context.drawImage(video, 0, 0)
  const { currentTime: time, duration, seeking, ended, buffered } = video
  const pixel = (x, y) => [...context.getImageData(x, y, 1, 1).data.subarray(0, 3)]
  return {
    time, duration, seeking, ended, corner: pixel(8, 8)[1], wall: pixel(video.videoWidth * 0.6, video.videoHeight * 0.06),
    buffered: Array.from({ length: buffered.length }, (_, i) => buffered.end(i) - buffered.start(i)).reduce((a, b) => a + b, 0),
  }
})

/** Seeks, and returns the state of the player once it has played on from there. */
export async function seek(page, time) {
  await page.evaluate((t) => {
    const video = document.querySelector('[data-dialog=recording-player] video')
    video.currentTime = t
    void video.play().catch(() => {})
  }, time)
  let state
  await until(`the video plays at ${time} s`, async () => !(state = await readPlayer(page)).seeking && state.time > time + 0.2).catch((e) => {
    throw new Error(`${e.message} ${JSON.stringify(state)}`)
  })
  return state
}

export const closeDialog = (page, name) => click(page, `[data-dialog=${name}] [data-action=close]`)

/** Runs a statement in the appliance's SQLite database, and returns its rows. */
export function runSql(server, statement, ...args) {
  const text = statement.replaceAll('?', () => `'${String(args.shift()).replaceAll("'", "''")}'`)
  return JSON.parse(execFileSync('sqlite3', ['-json', '-cmd', '.timeout 30000', join(server.data, 'core.db'), text], { encoding: 'utf8' }) || '[]').map(Object.values)
}

/** Writes a finished part of a recording, and returns its ID. */
export function writePart(server, room, { started = new Date(), seconds = 1, by } = {}) {
  const id = `${started.toISOString().replace(/[-:]|\.\d+/g, '')}-${[...randomBytes(16)].map((b) => 'abcdefghijklmnop'[b % 16]).join('')}`
  mkdirSync(join(server.data, 'recordings', id))
  const ended = new Date(started.getTime() + seconds * 1000)
  writeFileSync(join(server.data, 'recordings', id, 'manifest.json'),
    JSON.stringify({ version: 1, id, conference: room, by, state: 'finished', started_at: started, updated_at: ended, ended_at: ended, tracks: [] }))
  return id
}

/** Creates an entry as docs/reference/recording-format.md says, without the client's code. */
async function createEntry(page, room, title, fileKey, owner) {
  const { id, details } = await page.evaluate(async ([title, fileKey, owner]) => {
    const { keys, state } = window.sotto.account
    const resource = await keys.createResource({ moderated: true, count: 1 })
    const [id, { key, uri }] = [resource.uri.split('/').pop(), await keys.key(resource.currentKeyUri)]
    const integer = (n, length) => Array.from({ length }, (_, i) => Math.floor(n / 256 ** (length - 1 - i)) % 256)
    const field = (text, length) => [...integer(new TextEncoder().encode(text).length, length), ...new TextEncoder().encode(text)]
    const iv = crypto.getRandomValues(new Uint8Array(12))
    const additionalData = Uint8Array.from(['sotto recording 1 details', id, owner ?? state.user.id].flatMap((text) => field(text, 4)))
    const sealed = await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData }, key, Uint8Array.from([...fileKey, ...integer(Date.now(), 8), ...field(title, 2)]))
    return { id, details: { key: uri, data: [...iv, ...new Uint8Array(sealed)] } }
  }, [title, [...fileKey], owner])
  details.data = Buffer.from(details.data).toString('base64url')
  assert.equal((await call(page, 'POST', `/api/v1/library/${id}/create`, { room, details })).status, 200)
  return { id, details, resource: details.key.replace(/keys\/.*/, `resources/${id}`) }
}

/** Gives the page's user a finished recording of any length, which a test could not wait for. */
export async function plantRecording(server, page, title, seconds, size = '320x180', claimedOwner = undefined) {
  const [tool, video, audio] = ['encryptvideo', `${size}.mp4`, 'tone.m4a'].map((name) => join(server.data, name))
  const encode = (output, ...args) => existsSync(output) || execFileSync('ffmpeg', ['-v', 'error', '-f', 'lavfi', '-i', ...args, '-t', loopSeconds, output])
  if (!existsSync(tool)) buildProgram('./web/e2e/testdata/encryptvideo', tool)
  encode(video, `testsrc2=s=${size}:r=25[a];color=white:s=32x32:r=25,fade=in:d=${loopSeconds}[b];[a][b]overlay`, '-c:v', 'libx264', '-preset', 'veryfast', '-g', '50',
    '-b:v', size === '1280x720' ? '1M' : '20k', '-pix_fmt', 'yuv420p')
  encode(audio, 'sine=440:r=48000', '-ac', '2', '-c:a', 'aac', '-b:a', '16k')

  const [fileKey, room] = [randomBytes(32), 'planted']
  const entry = await createEntry(page, room, title, fileKey, claimedOwner)
  const part = writePart(server, room)
  const directory = `${part}.video-${'A'.repeat(26)}`
  const file = join(server.data, 'recordings', directory, 'video.enc')
  mkdirSync(join(file, '..'))
  const output = openSync(file, 'w')
  execFileSync(tool, [fileKey.toString('hex'), `${seconds}s`, '-v', 'error', ...[video, audio].flatMap((input) => ['-stream_loop', '-1', '-i', input]), '-t', seconds, '-c', 'copy'],
    { stdio: ['ignore', output, 'inherit'] })
  closeSync(output)
  await until('the appliance has found the directories', () => runSql(server, 'SELECT id FROM rec_directory WHERE recording = ?', part).length === 2, 90_000)
  runSql(server, 'UPDATE rec_directory SET owner = (SELECT owner FROM rec_entry WHERE id = ?) WHERE recording = ?', entry.id, part)
  runSql(server, "UPDATE rec_entry SET recording = ?, state = 'ready', video = ?, bytes = ?, duration = ?, parts = 1 WHERE id = ?", part, directory, statSync(file).size, seconds * 1e6, entry.id)
  return { ...entry, part, file }
}
