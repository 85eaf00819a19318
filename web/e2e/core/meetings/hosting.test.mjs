// Hosting through the real binary: portrait cameras, leaving and ending, an account's schedule, and links for the LAN.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { checkServerIdentity } from 'node:tls'
import { chromium, pictures, Server, until } from '../../lab/index.ts'
import { selected, unless } from '../../suites.mjs'

// A blank page of another origin, for the SDK.
const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
const lan = 'https://198.18.0.1:8443' // see run.mjs
const phone = { width: 390, height: 844 }
const camera = { tone: 440, hue: 200, width: 320, height: 180, fps: 5 }
const full = { timeout: 240_000, skip: unless('browsers') }
const password = 'seven quiet geese at noon'
let cr

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
}, { timeout: 120_000 })

after(async () => {
  await cr?.close()
  await server.stop()
})

const click = (p, action) => p.page.click(`[data-action=${action}]:visible`)
const stateOf = (p, key) => p.do((k) => window.sotto?.state[k], key)
const awaitState = (p, key, value) => until(`${p.name}: ${key} is ${value}`, async () => (await stateOf(p, key)) === value)
const capture = (p, name) => selected('browsers') && p.page.screenshot({ path: join(pictures, `hosting-${name}.png`), animations: 'disabled' })
const inZone = (timezoneId) => async (page) => (await page.context().newCDPSession(page)).send('Emulation.setTimezoneOverride', { timezoneId })
const ip = (command) => execFileSync('ip', command.split(' '))

/** Clicks a button and returns what it copies. */
const copy = (p, action) => p.do((a) => new Promise((resolve) => {
  navigator.clipboard.writeText = async (text) => resolve(text)
  ;[...document.querySelectorAll(`[data-action=${a}]`)].find((e) => e.checkVisibility()).click()
}), action)

/** Fetches a URL, verifying that the certificate covers its host and is signed with the server's key. */
async function fetchVerified(url) {
  const [response] = await once(get(url, { rejectUnauthorized: false, agent: false }), 'response')
  const certificate = response.socket.getPeerX509Certificate()
  assert.ifError(checkServerIdentity(new URL(url).hostname, certificate.toLegacyObject()))
  assert.ok(certificate.verify(createPublicKey(readFileSync(join(server.data, 'tls/cert.pem')))))
  return Buffer.concat(await response.toArray()).toString()
}

async function createMeeting(name) {
  const host = await cr.person(name, `${server.url}/?lang=en&name=${name}&camera=off&microphone=off`, camera)
  await click(host, 'new')
  await awaitState(host, 'screen', 'preview')
  return host
}

/** Waits until a video element displays its frames without cropping. */
const seesWholeFrame = (p, selector) => until(`${p.name} sees the whole frame in ${selector}`, () => p.do((s) => {
  const video = document.querySelector(s)
  if (!video?.videoWidth) return false
  const ratio = (video.videoWidth / video.videoHeight) / (video.clientWidth / video.clientHeight)
  return getComputedStyle(video).objectFit === 'contain' || Math.abs(ratio - 1) < 0.02
}, selector))

test('a guest opens the copied link with a portrait camera, becomes the host and ends the meeting', { timeout: 240_000 }, async () => {
  const ann = await createMeeting('Ann')
  const room = await stateOf(ann, 'room')
  const copied = await copy(ann, 'copy')
  assert.equal(copied, `${lan}/m/${room}`)
  assert.match(await fetchVerified(copied), /<!doctype html>/i)
  await click(ann, 'join')

  const ben = await cr.person('Ben', `${copied}?name=Ben&lang=ja&microphone=off`, { ...camera, hue: 30, width: 180, height: 320, viewport: phone })
  await seesWholeFrame(ben, '.preview-stage video')
  await capture(ben, 'portrait-preview-phone-ja')
  await click(ben, 'join')
  await awaitState(ben, 'screen', 'meeting')
  const tile = `.tile.live[data-participant="${await stateOf(ben, 'me')}"] video`
  await seesWholeFrame(ann, tile)
  await seesWholeFrame(ben, tile)
  await capture(ann, 'portrait-desktop-en')
  await capture(ben, 'portrait-phone-ja')

  await click(ann, 'leave')
  assert.equal(await ann.page.innerText('#leave-successor option:checked'), 'Do not assign a host')
  await ann.page.selectOption('#leave-successor', { label: 'Unverified guest: Ben' })
  await capture(ann, 'leave-desktop-en')
  await click(ann, 'leave-confirm')
  await awaitState(ann, 'screen', 'over')
  await awaitState(ben, 'role', 'host')
  await click(ann, 'again')
  await click(ann, 'join')
  await awaitState(ann, 'screen', 'meeting')
  await until('Ann is back', async () => (await stateOf(ben, 'people')).length === 2)
  await click(ben, 'leave')
  await capture(ben, 'leave-phone-ja')
  await click(ben, 'end')
  for (const p of [ann, ben]) await awaitState(p, 'over', 'ended')
  await capture(ann, 'ended-desktop-en')

  await ben.page.reload()
  await click(ben, 'join')
  await awaitState(ben, 'screen', 'meeting')
  assert.deepEqual(Object.values(await server.people(room)).map((p) => [p.name, p.role]), [['Ben', 'participant']])
  await Promise.all([ann, ben].map((p) => p.close()))
})

test('an upright webcam is captured whole', full, async (t) => {
  const [width, height, file] = [720, 1280, join(server.data, 'upright.y4m')]
  writeFileSync(file, Buffer.concat([Buffer.from(`YUV4MPEG2 W${width} H${height} F5:1 Ip A1:1 C420jpeg\nFRAME\n`), Buffer.alloc(width * height * 1.5, 128)]))
  const browser = await chromium({ more: [`--use-file-for-fake-video-capture=${file}`] })
  t.after(() => browser.close())
  const prepare = (page) => page.addInitScript(() => { delete navigator.mediaDevices.getUserMedia })
  const p = await browser.person('Ann', `${server.url}/?lang=en`, { ...camera, prepare })
  await click(p, 'new')
  await seesWholeFrame(p, '.preview-stage video')
  await until('the whole frame', () => p.do(() => document.querySelector('.preview-stage video').videoHeight === 1280))
})

test('the SDK hands over the host role and ends a meeting', full, async () => {
  const ann = await createMeeting('Ann')
  const meeting = await ann.do(async () => (await fetch('/api/v1/meetings', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"guarded":false}' })).json())
  const tokens = await ann.do(({ room, hostToken }) => Promise.all([{ hostToken }, {}, {}].map(async (body) => {
    const response = await fetch(`/api/v1/meetings/${room}/token`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
    return (await response.json()).token
  })), meeting)
  await ann.page.goto(siteOrigin)
  const outcome = await ann.do(async ([url, all]) => {
    const sdk = await import(`${url}/sdk/v1/sotto.js`)
    const [host, next, guest] = await Promise.all(all.map((token) => sdk.join({ server: url, token, name: 'SDK' })))
    const over = Promise.all([host, next, guest].map((m) => new Promise((resolve) => m.on('over', (e) => resolve(e.over)))))
    const refused = await next.endMeeting().catch((e) => e.code)
    await host.handOverAndLeave(next.me)
    await next.endMeeting()
    return [refused, ...await over]
  }, [server.url, tokens])
  assert.deepEqual(outcome, ['forbidden', 'left', 'ended', 'ended'])
  await ann.close()
})

test('a recurring meeting belongs to the account', full, async () => {
  const { claim } = (await until('the identity service', () => new Promise((resolve, reject) => {
    request({ socketPath: join(server.data, 'identity/admin.sock'), path: '/v1/organisations' }, async (res) => resolve(JSON.parse(Buffer.concat(await res.toArray())))).on('error', reject).end()
  }))).organisations[0]
  const submit = async (p, values) => {
    for (const [id, value] of Object.entries(values)) await p.page.fill(`#${id}`, value)
    await p.page.keyboard.press('Enter')
  }
  const listTitles = (p) => p.page.locator('.plans strong').allTextContents()
  const year = new Date().getFullYear() + (new Date().getMonth() < 2 ? 0 : 1)

  // Without an account, the browser keeps the meeting.
  const laptop = await cr.person('Laptop', `${server.url}/?lang=en`, { ...camera, prepare: inZone('Europe/Berlin') })
  await click(laptop, 'schedule')
  assert.equal(await laptop.page.isVisible('#plan-repeat'), false)
  await submit(laptop, { 'plan-title': 'Kept in the browser' })
  await until('it is scheduled', () => stateOf(laptop, 'planned'))
  await laptop.page.goto(`${server.url}/sign-up?lang=en`)
  await submit(laptop, { name: 'Alice Moreau', email: 'alice@localhost', password })
  await submit(laptop, { code: claim })
  await awaitState(laptop, 'screen', 'start')

  // The series crosses the start of daylight saving time.
  const title = 'Design review <b>週次</b>'
  await click(laptop, 'schedule')
  await laptop.page.selectOption('#plan-repeat', 'weekly')
  for (const [id, value] of Object.entries({ title: title.replace(' <', '\t\u202e<'), day: `${year}-03-20`, time: '09:00', until: `${year}-04-03` })) await laptop.page.fill(`#plan-${id}`, value)
  await capture(laptop, 'schedule-desktop-en')
  await click(laptop, 'plan')
  const plan = await until('it is scheduled', () => stateOf(laptop, 'planned'))
  assert.deepEqual([plan.title, plan.at, plan.series.lastAt], [title, Date.UTC(year, 2, 20, 8), Date.UTC(year, 3, 3, 7)])
  const invitation = await copy(laptop, 'copy-invitation')
  assert.match(invitation, new RegExp(`\nEvery week until April 3, ${year}\n${lan}/m/${plan.room}#id=[\\w-]+\n.* at 198.18.0.1:8443$`))
  await capture(laptop, 'scheduled-desktop-en')
  const calendar = await fetchVerified(server.url + await laptop.page.getAttribute('[data-action=calendar]', 'href'))
  writeFileSync(join(pictures, 'hosting.ics'), calendar)
  for (const line of [`DTSTART;TZID=Europe/Berlin:${year}0320T090000`, 'RRULE:FREQ=WEEKLY;COUNT=3', 'TZOFFSETTO:+0200', `SUMMARY:${title}`, `URL:${lan}/m/${plan.room}`]) {
    assert.ok(calendar.includes(`\r\n${line}\r\n`), `${line} is missing in ${calendar}`)
  }
  await laptop.page.reload()
  await until('both meetings', async () => (await listTitles(laptop)).length === 2)
  await capture(laptop, 'start-desktop-en')

  // A guest in another time zone sees the title and the local time, and waits.
  const guest = await cr.person('Guest', /https:\S+/.exec(invitation)[0].replace('#', '?lang=ja&name=Guest&camera=off#'), { ...camera, viewport: phone, prepare: inZone('Asia/Tokyo') })
  await guest.meets('.meeting-title', title)
  assert.match(await guest.page.innerText('.when'), /3月20日.*17:00[^]*毎週/)
  await click(guest, 'join')
  await awaitState(guest, 'lobby', 'waiting')
  await capture(guest, 'guest-phone-ja')

  // The organizer signs in on another device and is the host.
  const other = await cr.person('Phone', `${server.url}/sign-in?lang=ja`, { ...camera, viewport: phone })
  await submit(other, { email: 'alice@localhost', password })
  await until('the list of the account', async () => (await listTitles(other)).join() === title)
  await click(other, 'schedule')
  await other.page.selectOption('#plan-repeat', 'weekdays')
  await capture(other, 'schedule-phone-ja')
  await click(other, 'close')
  await other.page.click('.plans .plan')
  await click(other, 'join')
  await awaitState(other, 'role', 'host')
  await other.do(() => window.sotto.admit())
  await until('the guest verifies the organizer', () => guest.do(() => window.sotto.state.encryption.members.some((m) => m.identity?.state === 'verified')))
  await click(other, 'leave')
  await click(other, 'end')
  await awaitState(guest, 'over', 'ended')

  await click(other, 'home')
  await click(other, 'details')
  await click(other, 'cancel')
  await capture(other, 'cancel-phone-ja')
  await click(other, 'cancel-confirm')
  await until('the list is empty', async () => (await listTitles(other)).length === 0)
  assert.match(await fetchVerified(`${server.url}/api/v1/meetings/${plan.room}/schedule`), /room_closed/)
  await Promise.all([laptop, guest, other].map((p) => p.close()))
})

test('the copied link follows the laptop to another network, or says why it cannot', full, async () => {
  const ann = await createMeeting('Ann')
  const room = await stateOf(ann, 'room')
  ip('addr del 198.18.0.1/24 dev sotto0')
  assert.equal(await copy(ann, 'copy'), `${server.url}/m/${room}`)
  await ann.meets('.notice.warn', 'not connected to a network')
  await capture(ann, 'offline-desktop-en')
  ip('addr add 198.18.5.9/24 dev sotto0')
  const copied = await copy(ann, 'copy')
  assert.equal(copied, `https://198.18.5.9:8443/m/${room}`)
  assert.match(await fetchVerified(copied), /<!doctype html>/i)
  assert.deepEqual(JSON.parse(await fetchVerified('https://198.18.5.9:8443/api/v1/address')), { problem: 'forwarded' })
  const ben = await cr.person('Ben', `${copied}?name=Ben&autojoin=1`, camera)
  await awaitState(ben, 'media', 'connected')
  await Promise.all([ann, ben].map((p) => p.close()))
})
