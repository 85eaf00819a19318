// The player of encrypted recordings, with videos of hours and with an appliance that modifies what it stores.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, pictures, Server, until } from '../lab/index.ts'
import { call, click, closeDialog, listTitles, loopSeconds, openList, plantRecording, play, readPlayer, runSql, see, seek, signIn } from './library.mjs'
import { Device } from '../messaging/messaging.mjs'
import { selected, unless } from '../suites.mjs'

const server = new Server('[recording]\nenabled = true\n')
const timeout = 600_000
const seconds = selected('timing') ? 3 * 3600 : 3600
const size = selected('timing') ? '1280x720' : '320x180'
const damaged = 'modified or damaged'
let cr
let ann
let short

before(async () => {
  mkdirSync(pictures, { recursive: true })
  ;[cr] = await Promise.all([chromium(), server.start()])
  ann = await Device.open(cr, server, 'Ann Moreau')
  await ann.claim(server)
  short = await plantRecording(server, ann.page, 'Budget <b>2027</b>', 30)
  await plantRecording(server, ann.page, '全社ミーティング（第3四半期）', seconds, size)
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

/** The green value that ffmpeg finds in the corner of the unencrypted video at a time. */
const decodeCorner = (time) => execFileSync('ffmpeg', ['-v', 'error', '-ss', String(time % loopSeconds), '-i', join(server.data, `${size}.mp4`), '-frames:v', '1',
  '-vf', 'crop=2:2:8:8', '-pix_fmt', 'rgb24', '-f', 'rawvideo', '-'])[1]

async function inEachBrowser(t, run) {
  for (const [name, launch] of Object.entries({ Chromium: chromium, Firefox: firefox })) {
    await t.test(name, async (subtest) => {
      const browser = await launch()
      subtest.after(() => browser.close())
      const page = await signIn(browser, server, ann.email)
      await openList(page)
      await run(page, subtest)
    })
  }
}

test('a long recording plays and seeks, and only a window of it is decrypted', { timeout }, (t) => inEachBrowser(t, async (page) => {
  await play(page)
  for (const time of [1805, 42, 50, 3011, 4]) {
    const state = await seek(page, time)
    assert.ok(Math.abs(state.duration - seconds) < 1 && state.time < time + 10 && state.buffered < 150, JSON.stringify(state))
    assert.ok(Math.abs(state.corner - decodeCorner(state.time)) < 25, `the frame is not that of the position: ${JSON.stringify(state)}`)
  }
  await page.evaluate(() => { document.querySelector('[data-dialog=recording-player] video').playbackRate = 16 })
  await until('playback continues beyond the first window', async () => (await readPlayer(page)).time > 170, 120_000)
  assert.ok((await readPlayer(page)).buffered < 190)
  await seek(page, seconds - 3)
  await until('the video ends', async () => (await readPlayer(page)).ended)
  await seek(page, 600)
}))

test('the first frame of a recording of three hours plays within 2 s of the click', { timeout, skip: unless('timing') }, (t) => inEachBrowser(t, async (page, subtest) => {
  const times = []
  for (let i = 0; i < 10; i++) {
    times.push(Math.round(await play(page)))
    await closeDialog(page, 'recording-player')
  }
  subtest.diagnostic(`click to first frame, in ms: ${times.join(' ')}`)
  assert.ok(Math.max(...times) < 2000)
}))

test('the download is a plain MP4 file', { timeout }, async () => {
  await ann.page.reload()
  await openList(ann.page)
  const [download] = await Promise.all([ann.page.waitForEvent('download'), click(ann.page, '.recordings li:nth-child(2) [data-action=download-video]')])
  assert.equal(download.suggestedFilename(), 'Budget _b_2027__b_.mp4')
  const probe = JSON.parse(execFileSync('ffprobe', ['-v', 'error', '-count_frames', '-show_streams', '-show_format', '-of', 'json', await download.path()]))
  assert.deepEqual(probe.streams.map((s) => s.codec_name), ['h264', 'aac'])
  assert.ok(Math.abs(probe.format.duration - 30) < 0.5 && Math.abs(probe.streams[0].nb_read_frames - 750) < 5, JSON.stringify(probe))
})

test('the list and its dialogs fit in both languages, also on a phone', { timeout }, async () => {
  for (const [name, locale, viewport] of [['en', 'en-US', { width: 1280, height: 800 }], ['ja-phone', 'ja-JP', { width: 375, height: 720 }], ['ja', 'ja-JP', { width: 1280, height: 800 }], ['en-phone', 'en-US', { width: 375, height: 720 }]]) {
    const page = await signIn(cr, server, ann.email, { locale, viewport })
    const review = async (dialog) => {
      await page.screenshot({ path: join(pictures, `${dialog}-${name}.png`), animations: 'disabled' })
      assert.ok(await page.$eval(`[data-dialog=${dialog}], [data-view=${dialog}]`, (e) => e.scrollWidth <= e.clientWidth), `${dialog} overflows`)
    }
    await openList(page)
    await see(page, '.recordings strong', 'Budget <b>2027</b>')
    await review('recordings')
    for (const action of ['share', 'rename', 'delete']) {
      await click(page, `.recordings [data-action=${action}]`)
      if (action === 'share') await see(page, '[data-dialog=recording-share] section .help')
      await review(`recording-${action}`)
      await closeDialog(page, `recording-${action}`)
    }
    await play(page)
    await review('recording-player')
    await page.context().close()
  }
})

test('a video, key or title that the appliance has changed gets an error', { timeout }, async (t) => {
  const { page } = ann
  const row = '.recordings li:nth-child(2)'
  const original = readFileSync(short.file)
  const other = await plantRecording(server, page, 'Other', 30)
  runSql(server, 'UPDATE rec_entry SET created = 1 WHERE id = ?', other.id)
  const store = (content) => {
    writeFileSync(short.file, content)
    runSql(server, 'UPDATE rec_entry SET bytes = ? WHERE id = ?', statSync(short.file).size, short.id)
  }
  const flipped = Buffer.from(original)
  flipped[original.length >> 1] ^= 1
  const files = { 'a modified segment': flipped, 'a truncated file': original.subarray(0, original.length >> 1), "another recording's video": readFileSync(other.file) }
  for (const [name, content] of Object.entries(files)) {
    await t.test(name, async () => {
      store(content)
      await click(page, `${row} [data-action=play]`)
      await see(page, '[data-dialog=recording-player] .problem', damaged)
      await page.screenshot({ path: join(pictures, 'recording-damaged.png') })
      store(original)
      await click(page, '[data-dialog=recording-player] [data-action=retry]')
      await until('the video is buffered again', async () => (await readPlayer(page)).buffered > 20)
      await closeDialog(page, 'recording-player')
    })
  }
  await t.test('a damaged download is not saved', async () => {
    let saved = false
    page.once('download', () => { saved = true })
    store(flipped)
    await click(page, `${row} [data-action=download-video]`)
    await see(page, `${row} .problem`, damaged)
    assert.equal(saved, false)
  })
  await t.test("another recording's key and title", async () => {
    for (const { key, data } of [other.details, { key: short.details.key, data: other.details.data }]) {
      runSql(server, 'UPDATE rec_entry SET key_uri = ?, sealed = ? WHERE id = ?', key, data, short.id)
      await see(page, `${row}[data-state=unreadable]`, damaged)
      assert.deepEqual((await listTitles(page)).slice(1).filter((title) => !title.includes(damaged)), ['Unreadable recording', 'Other'])
      runSql(server, 'UPDATE rec_entry SET key_uri = ?, sealed = ? WHERE id = ?', short.details.key, short.details.data, short.id)
      await see(page, `${row}[data-state=ready]`)
    }
  })
  await t.test("a resource of another account, presented as the user's own", async () => {
    const mallory = await Device.open(cr, server, 'Mallory Reed')
    await mallory.signUp(await ann.invite(mallory.email))
    const owner = await page.evaluate(() => window.sotto.account.state.user.id)
    const forged = await plantRecording(server, mallory.page, 'Forged', 4, undefined, owner)
    await mallory.page.evaluate(([id, user]) => window.sotto.account.keys.authorize(id, [user], 'moderator'), [forged.resource, owner])
    runSql(server, 'UPDATE rec_entry SET owner = ? WHERE id = ?', owner, forged.id)
    await see(page, '.recordings li:first-child[data-state=unreadable]', damaged)
  })
  await t.test('a reader that the appliance hides', async () => {
    const [[reader]] = runSql(server, 'SELECT DISTINCT owner FROM rec_directory WHERE owner NOT IN (SELECT owner FROM rec_entry)')
    await page.evaluate(([id, user]) => window.sotto.account.keys.authorize(id, [user]), [other.resource, reader])
    await click(page, '.recordings li:last-child [data-action=rename]')
    await click(page, '[data-dialog=recording-rename] [data-action=confirm]')
    await see(page, '[data-dialog=recording-rename] .problem', 'More people can read')
    await closeDialog(page, 'recording-rename')
    await click(page, '.recordings li:last-child [data-action=share]')
    await see(page, '.recording-readers', 'Mallory Reed')
  })
  assert.deepEqual(ann.errors, [])
})

test('a share needs an account, and is not listed without its key', { timeout }, async () => {
  const eve = await Device.open(cr, server, 'Eve Lang')
  await eve.signUp(await ann.invite(eve.email))
  const share = async (account) => (await call(ann.page, 'POST', `/api/v1/library/${short.id}/share`, { account })).status
  const id = await eve.page.evaluate(() => window.sotto.account.state.user.id)
  assert.deepEqual([await share('u_nobody'), await share('No-Body'), await share(id)], [400, 400, 200])
  const page = await signIn(cr, server, eve.email)
  await openList(page)
  await until('the KMS has refused the key', () => page.evaluate(() => document.querySelector('.recordings li[data-state=unreadable]') !== null))
  await see(page, '[data-view=recordings]', 'You have no recordings.')
  assert.deepEqual(await listTitles(page), [])
})

test('missing files are reported as missing, until they return', { timeout }, async () => {
  const page = await signIn(cr, server, ann.email)
  const { file, part } = await plantRecording(server, page, 'Lost', 4)
  const row = '.recordings li:first-child'
  const listActions = () => page.$$eval(`${row} button:not([hidden])`, (all) => all.map((b) => b.dataset.action))
  await openList(page)
  await see(page, row, 'Lost')
  const video = readFileSync(file)
  rmSync(file)
  await click(page, `${row} [data-action=play]`)
  await see(page, '[data-dialog=recording-player] .problem', 'missing on the server')
  await closeDialog(page, 'recording-player')
  await see(page, row, 'made again from the tracks')
  assert.ok((await listActions()).includes('retry-video'))

  const [tracks, elsewhere, list] = [join(server.data, 'recordings', part), join(server.data, part), join(server.data, 'missing-recordings')]
  renameSync(tracks, elsewhere)
  await see(page, row, 'Ask your administrator to restore them')
  assert.ok(!(await listActions()).includes('retry-video'))
  await until('the operator has the ID', () => existsSync(list) && readFileSync(list, 'utf8') === `${part}\n`)

  writeFileSync(file, video)
  renameSync(elsewhere, tracks)
  await until('nothing is missing', () => !existsSync(list))
  await see(page, `${row}[data-state=ready]`)
  await play(page)
})
