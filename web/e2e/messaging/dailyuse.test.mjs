// Three colleagues write, follow threads, call and present. The tests continue one another.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { answerCall, inCall, prompt, stopsRinging } from './calls.mjs'
import { Server, until } from '../lab/index.ts'
import { checkScreen, press } from '../core/meetings/meetingui.mjs'
import { launchBrowser, phone } from '../identity/policylab.mjs'
import { openDevice } from './spaces.mjs'
import { endConversion } from '../lab/systemevents.mjs'
import { addText, expectSameDrawing, openMeetingBoard, switchWhiteboards } from '../whiteboard/whiteboard.mjs'

/** @typedef {Awaited<ReturnType<typeof openDevice>> & { page: import('playwright-core').Page }} Device */

const server = new Server()
const options = { timeout: 180_000 }
const activityBadge = '.shell-nav a[href="/activity"] .shell-badge'
const chatField = '.meeting .composer textarea'
/** @type {Awaited<ReturnType<typeof launchBrowser>>} */
let browser
/** @type {Device} */
let alice
/** @type {Device} */
let bob
/** @type {Device} */
let mio

/** @type {(device: Device, selector: string) => Promise<void>} */
const expectNone = ({ page }, selector) => page.locator(selector).first().waitFor({ state: 'detached' })

before(async () => {
  ;[browser] = await Promise.all([launchBrowser(), server.start().then(() => switchWhiteboards(server, 'on'))])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice })
  mio = await openDevice(browser, server, 'Mio Tanaka', { inviter: alice, ...phone })
  await alice.createGroup('Launch', [bob.name, mio.name])
  await bob.openSpace('Launch')
}, options)

after(async () => {
  await Promise.all([browser?.close(), server.stop()])
  assert.deepEqual([alice, bob, mio].flatMap((device) => device.errors), [])
})

test('an address alone on its line is linked whole, and names arrive as typed', options, async () => {
  const addresses = ['https://wiki.example.org/FAQ/VPNに接続できない', 'https://wiki.example.org/開発/Slackとの連携', 'https://example.org/files/2026（案）.xlsx']
  const names = 'the fields _id, _rev and type_'
  await alice.send([...addresses, names].join('\n'))
  assert.deepEqual(await (await bob.row(names)).locator('.msg-body a').allTextContents(), addresses)
})

test('the list shows the last message and its time, also after a reload, an edit and a deletion', options, async () => {
  await alice.send('We ship on **Monday**')
  await alice.see('.msg-last', 'You: We ship on Monday')
  await mio.page.reload()
  await mio.see('.msg-last', 'Alice Moreau: We ship on Monday')
  await mio.see('.msg-space time', /^\d+:\d\d$/)
  await checkScreen(mio, 'daily-list')
  await alice.page.keyboard.press('ArrowUp')
  await alice.send('We ship on Friday')
  await mio.see('.msg-last', 'Friday')
  await alice.act('Friday', 'message-menu', 'delete', 'confirm')
  await mio.see('.msg-last', '削除')
})

test('badges count only the threads that a member has started, answered or followed', options, async () => {
  await alice.send('Who writes the notes?')
  await mio.openSpace('Launch')
  await mio.row('Who writes')
  await bob.act('Who writes', 'reply')
  await bob.send('I can', '.msg-panel')
  await bob.see('[data-action=unfollow-thread]', 'Unfollow')
  await alice.see(activityBadge, '1')
  await mio.page.locator('.msg-last', { hasText: 'I can' }).waitFor({ state: 'attached' })
  await expectNone(mio, '.shell-badge, .msg-space .count, [data-action=unread-threads]')

  await press(mio, 'open-thread', 'follow-thread')
  await mio.see('[data-action=unfollow-thread]', 'フォローを解除')
  await checkScreen(mio, 'daily-thread')
  await press(mio, 'close-panel')
  await mio.page.reload()
  await press(alice, 'unread-threads', 'unfollow-thread')
  await alice.see('[data-action=follow-thread]', 'Follow')
  await press(alice, 'close-panel')
  await bob.send('They are ready', '.msg-panel')
  await mio.see('[data-action=unread-threads]', '1')
  await alice.see('.msg-last', 'They are ready')
  await expectNone(alice, '.shell-badge')
  await bob.send('@Alice Moreau please read them', '.msg-panel')
  await alice.see(activityBadge, '1')
  await press(bob, 'close-panel')
})

test('a call rings in a corner while typing continues, and the caller is asked nothing', options, async () => {
  await alice.page.evaluate(() => { // devices that start slowly
    const started = new Promise((resolve) => addEventListener('devices-started', resolve))
    const capture = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices)
    navigator.mediaDevices.getUserMedia = (constraints) => started.then(() => capture(constraints))
  })
  await alice.click('start-meeting')
  await bob.see(prompt, 'Alice Moreau')
  await alice.click('cancel-call')
  await stopsRinging(bob)

  await bob.composer().pressSequentially('One ')
  await alice.click('start-meeting')
  await bob.see(prompt, 'Alice Moreau')
  await alice.see('.preview-card h1', 'Joining…')
  await checkScreen(alice, 'daily-connecting')
  await bob.page.keyboard.type('moment\n')
  await bob.row('One moment')
  await Promise.all([checkScreen(bob, 'daily-ringing'), checkScreen(mio, 'daily-ringing-phone')])
  await mio.page.keyboard.press('Escape')
  await stopsRinging(mio)
  await alice.page.evaluate(() => dispatchEvent(new Event('devices-started')))
  await inCall(alice)

  await press(bob, 'account-menu', 'set-status', 'cancel', 'account-menu', 'set-status') // a dialog does not block the card
  await answerCall(bob)
})

test('the keys that end a conversion neither send nor close the chat', options, async () => {
  await press(bob, 'chat')
  await bob.page.fill(chatField, '会議')
  await endConversion(bob, chatField, 'Enter')
  await endConversion(bob, chatField, 'Escape')
  await bob.page.keyboard.type('です\n')
  await bob.see('.line.own', '会議です')
  assert.equal(await bob.page.locator('.line.own').count(), 1)
})

test('a host presents the whiteboard to everyone, also to a late joiner', options, async () => {
  await openMeetingBoard(alice)
  await press(alice, 'board-present')
  await bob.see('.board-presenter', 'Alice Moreau is presenting')
  await bob.page.keyboard.type('I see it')
  assert.equal(await bob.page.inputValue(chatField), 'I see it')
  await press(mio, 'join-call')
  await mio.see('.board-presenter', 'Alice Moreau さん')

  await alice.page.hover('.wb-surface')
  await alice.page.mouse.wheel(3000, 0)
  await addText(alice, 'note', [0, -50], 'Friday')
  await expectSameDrawing([alice, bob, mio], 'note')
  await until('the phone follows the view', () => mio.page.evaluate(() => {
    const box = document.querySelector('.wb [data-kind=note]')?.getBoundingClientRect()
    return box && box.left > 0 && box.right < innerWidth
  }))
  await Promise.all([checkScreen(alice, 'daily-presenting'), checkScreen(mio, 'daily-presented')])
  await press(mio, 'board-close')
  await mio.see('.board-strip', 'Alice Moreau さん')
  await press(alice, 'board-stop-presenting')
  await Promise.all([expectNone(bob, '.wb'), expectNone(mio, '.board-strip')])
})

test('during a call, Messages opens its conversation', options, async () => {
  await bob.page.click('.shell-nav a[title=Messages]')
  await bob.see('.msg-who h2', 'Launch')
})
