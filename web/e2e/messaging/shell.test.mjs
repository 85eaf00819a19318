// The shell of signed-in users, with the browser's own media API. SOTTO_PICTURES=docs/img writes the manual's screenshot.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, pictures, root, Server, until } from '../lab/index.ts'
import { plantRecording } from '../recording/library.mjs'
import { Device } from './messaging.mjs'

const server = new Server('[recording]\nenabled = true\n[server]\ntrusted_proxies = ["127.0.0.1/32", "::1/128"]\n') // no local access
const options = { timeout: 120_000 }
const [desktop, phone] = [{ width: 1280, height: 800 }, { width: 390, height: 780 }]
let browser, alice, bob, guest, meetingUrl

const ctl = (...args) => promisify(execFile)(server.binary, ['ctl', '-data', server.data, ...args])
const navigate = ({ page }, path) => page.click(`.shell-nav a[href="${path}"]`)
const readPath = ({ page }) => new URL(page.url()).pathname
const readSession = ({ page }) => page.evaluate(() => window.sotto.state.me)
const awaitTitle = ({ page }, title) => until(`the title is ${title}`, async () => await page.title() === title)
const awaitCount = (device, count) => device.see('.control[data-action=people]', String(count))
const countFrames = (video) => video.evaluate((element) => element.getVideoPlaybackQuality().totalVideoFrames)

async function review(device, name) {
  await device.page.screenshot({ path: join(root, `web/e2e/out/shell-${name}.png`), animations: 'disabled' })
  await device.audit()
}

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  ;[alice, bob, guest] = await Promise.all(['Alice Moreau', 'Bob Ito', 'Gus'].map((name) => Device.open(browser, server, name, '/?camera=off')))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('the start page states what the server requires', options, async () => {
  await guest.see('.lead', 'Guests join with a link.')
  await guest.see('main a', 'Sign in to create a meeting')
  assert.equal(await guest.page.locator('[data-action=new], #start-owner, .shell-nav').count(), 0)
  await review(guest, 'visitor')
  await guest.click('use-owner-token')
  await guest.see('#start-owner:focus')
  for (const [flag, text] of [['--no-guests', 'You need an account to join'], ['--guests', 'Guests join with a link.']]) {
    await ctl('policy', 'set', flag)
    await until(`the page follows ${flag}`, async () => {
      await guest.page.reload()
      await guest.see('[data-action=use-owner-token]')
      return (await guest.page.innerText('.lead')).includes(text)
    })
  }
  await guest.page.goto('about:blank')
})

test('a member is online and sees unread messages on every page (C17)', options, async () => {
  await navigate(bob, '/messages')
  for (const action of ['new-conversation', 'new-direct']) await bob.click(action)
  await bob.pickPerson('alice', 'Alice Moreau')
  await bob.see('.msg-main [data-presence=active]')
  await bob.send('Are you free to go through the launch plan?')
  await alice.see('a[href="/messages"] .shell-badge', '1')
  await awaitTitle(alice, '(1) Meetings · Sotto')
  await review(alice, 'home')
  for (const action of ['account-menu', 'account']) await alice.click(action)
  await alice.page.reload()
  await alice.see('a[href="/messages"] .shell-badge', '1')
  assert.match(await alice.page.title(), /^\(1\) .*account/i)
  await review(alice, 'account')
})

test('each view has a title, takes the focus and survives a reload', options, async () => {
  const views = { '/messages': 'Messages', '/activity': 'Mentions and threads', '/calls': 'Calls', '/recordings': 'Recordings', '/': 'Meetings' }
  for (const [path, title] of Object.entries(views)) {
    await alice.page.press(`.shell-nav a[href="${path}"]`, 'Enter')
    await alice.see('h1:focus', title)
    assert.equal((await alice.page.reload()).status(), 200)
    await alice.see(`a[href="${path}"][aria-current=page]`)
    await awaitTitle(alice, `(1) ${title} · Sotto`)
  }
})

test('a member never gets the guest form, and an early press of Join counts', options, async () => {
  await navigate(alice, '/')
  await alice.click('schedule')
  await alice.page.getByLabel('Title').fill('Launch plan')
  await alice.page.keyboard.press('Enter')
  await alice.see('dialog', 'Meeting scheduled')
  await alice.page.keyboard.press('Escape')
  meetingUrl = await (await alice.see('.plan', 'Launch plan')).evaluate((link) => link.href)

  // A slow network delays the worker that knows who is signed in.
  const context = alice.page.context()
  let releaseWorker
  const released = new Promise((resolve) => { releaseWorker = resolve })
  const devtools = await context.newCDPSession(alice.page)
  await devtools.send('Network.enable')
  await devtools.send('Network.setBypassServiceWorker', { bypass: true })
  await context.route('**/assets/worker-*', (route) => released.then(() => route.continue()))
  await alice.page.goto(`${meetingUrl}?camera=off`, { waitUntil: 'commit' })
  await alice.click('join')
  assert.equal(await alice.page.locator('#name, .join-as, .meeting').count(), 0)
  releaseWorker()
  await alice.see('.tile', 'Alice Moreau')
  await context.unrouteAll({ behavior: 'wait' })
  await awaitTitle(alice, '(1) Launch plan · Sotto')
  await alice.see('[role=main]:focus')
})

test('the meeting floats while the member reads, and keeps its media and controls (C11)', options, async () => {
  const { page } = alice
  const session = await readSession(alice)
  await page.goBack() // the meeting is this document's first page
  await alice.see('.plan', 'Launch plan')
  await navigate(alice, '/messages')
  await alice.openSpace('Bob Ito')
  await alice.send('Yes, I am in the meeting now.')
  await awaitTitle(alice, 'Messages · Sotto')

  await guest.page.setViewportSize({ width: 800, height: 400 })
  await guest.page.goto(`${meetingUrl}?name=Gus`)
  await guest.click('join')
  const floating = page.locator('.meeting.floating')
  await floating.getByRole('button', { name: 'Admit' }).click()
  const video = (await alice.see('.floating .tile.live', 'Gus')).locator('video')
  const frames = await countFrames(video)
  await until('the video plays', async () => await countFrames(video) > frames + 3)
  await page.waitForFunction(() => [...document.querySelectorAll('audio[data-mid]')].some((audio) => !audio.paused && audio.currentTime > 0))
  await guest.click('camera')
  await alice.see('.floating .lock[data-protection=encrypted]')

  await page.click('.msg-who h2')
  for (const key of ['Control+d', 'Control+e', 'h', 'c']) await page.keyboard.press(key)
  assert.deepEqual(await page.evaluate(() => [window.sotto.state.own.microphone.on, window.sotto.state.own.camera.on, window.sotto.state.panel]), [true, false, ''])
  await alice.click('microphone', floating)
  await (await guest.see('.tile', 'Alice')).locator('.plate-muted').waitFor()
  await bob.send('I will join in five minutes. Start with the schedule.')
  await alice.row('five minutes')
  await page.locator('.notice').first().waitFor({ state: 'detached' })
  await page.screenshot({ path: join(pictures, 'application.png') })
  await alice.audit()

  const findCorner = async () => {
    const { x, y } = await floating.boundingBox()
    return [x < 400 ? 'left' : 'right', y < 200 ? 'top' : 'bottom'].join(' ')
  }
  await floating.locator('.stage').dragTo(page.locator('.msg-sidebar'), { targetPosition: { x: 150, y: 700 }, force: true })
  assert.equal(await findCorner(), 'left bottom')
  for (const corner of ['left top', 'right top']) {
    await page.press('[data-action=move-window]', 'Enter')
    assert.equal(await findCorner(), corner)
  }
  await page.setViewportSize(phone)
  await review(alice, 'floating-phone')

  await alice.click('return')
  await awaitTitle(alice, 'Launch plan · Sotto')
  await review(alice, 'meeting-phone')
  for (const width of [761, 901, 1241, desktop.width]) {
    await page.setViewportSize({ ...desktop, width })
    assert.ok(await page.$eval('.controls', (bar) => bar.scrollWidth <= bar.clientWidth), `the controls fit at ${width} px`)
  }
  await review(alice, 'meeting')
  await page.goBack()
  await alice.row('five minutes')
  assert.equal(await readSession(alice), session)
})

test('Back asks a guest, and another meeting asks a member', options, async () => {
  const sessions = await Promise.all([guest, alice].map(readSession))
  for (let presses = 0; presses < 2; presses++) {
    await guest.page.goBack()
    await guest.click('cancel', await guest.see('[data-dialog=hang-up]'))
  }
  assert.equal(readPath(guest), new URL(meetingUrl).pathname)
  await navigate(alice, '/')
  await alice.click('new')
  await alice.see('[data-dialog=hang-up]', 'You are in a meeting')
  await review(alice, 'switch')
  await alice.click('cancel')
  assert.equal(readPath(alice), '/')
  assert.deepEqual(await Promise.all([guest, alice].map(readSession)), sessions)
})

test('a second tab warns, and moves the call', options, async () => {
  const first = alice.page
  alice.page = await first.context().newPage()
  await alice.page.goto(`${meetingUrl}?camera=off`)
  await alice.see('[role=alert]', 'already in this meeting in another tab')
  await review(alice, 'second-tab')
  await alice.click('move-call')
  await first.locator('.notice', { hasText: 'You joined from another window' }).waitFor()
  assert.equal(await first.locator('.meeting').count(), 0)
  await awaitCount(alice, 2)
  await first.close()
})

test('a floating meeting warns and asks when encryption ends, and hanging up keeps the page', options, async () => {
  await guest.page.goBack()
  await guest.click('confirm')
  await guest.see('h1:focus', 'You left the meeting')

  await bob.page.goto(`${meetingUrl}?camera=off`)
  await bob.click('join')
  await awaitCount(bob, 2)
  await navigate(bob, '/recordings')
  await bob.see('.floating .lock[data-protection=encrypted]')
  for (const action of ['more', 'record', 'consent-agree']) await alice.click(action)
  await bob.click('consent-decline')
  await bob.see('.floating .strip.encryption-withheld')
  await bob.see('.floating .recording-mark', 'Recording')
  await bob.page.setViewportSize(phone)
  await review(bob, 'warning-phone')
  await bob.click('toggle-window')
  await bob.see('.floating:has([data-bar]) .strip.encryption-withheld')
  await review(bob, 'warning-bar')
  for (const action of ['consent-review', 'consent-agree']) await bob.click(action)
  await bob.see('.floating .strip.encryption', 'Not end-to-end encrypted')
  await bob.page.setViewportSize(desktop)

  await bob.click('leave')
  await bob.see('.notice', 'You left the meeting')
  assert.equal(readPath(bob), '/recordings')
  assert.deepEqual(await bob.page.evaluate(() => Object.values(window.sotto.own).filter(Boolean)), [])
  await awaitCount(alice, 1)
  await alice.click('leave')
})

test('a member switches meetings, and signing out leaves no floating window', options, async () => {
  const rooms = new Set()
  for (const actions of [['new', 'join'], ['personal', 'confirm', 'join']]) {
    await navigate(bob, '/')
    for (const action of actions) await bob.click(action)
    await awaitCount(bob, 1)
    rooms.add(readPath(bob))
  }
  assert.equal(rooms.size, 2)
  for (const action of ['account-menu', 'account', 'sign-out']) await bob.click(action)
  await bob.see('.over h1')
  assert.equal(await bob.page.locator('.shell-nav, .meeting').count(), 0)
  assert.deepEqual(bob.errors, [])
})

test('recordings follow the account to a phone, which also works without messaging', options, async () => {
  await plantRecording(server, alice.page, '週次定例', 4)
  const device = await Device.open(browser, server, alice.name, '/recordings', { viewport: phone, locale: 'ja-JP', scheme: 'dark' })
  await device.signIn()
  await device.see('.recordings strong', '週次定例')
  await review(device, 'recordings-phone')
  await device.click('play')
  await device.page.waitForFunction(() => document.querySelector('dialog video')?.currentTime > 0)

  await ctl('features', 'set', 'messaging=off')
  const restricted = await Device.open(browser, server, alice.name, '/messages', { viewport: phone })
  await restricted.signIn()
  await restricted.see('main .problem', 'turned off')
  assert.deepEqual(await restricted.page.locator('.shell-link').allInnerTexts(), ['Meetings', 'Recordings'])
  await navigate(restricted, '/')
  for (const action of ['account-menu', 'language-ja']) await restricted.click(action)
  await awaitTitle(restricted, '会議 · Sotto')
  await restricted.see('.plan', 'Launch plan')
  await review(restricted, 'home-phone')
})
