// The time from the end of a stroke until another browser has it in its DOM, on one machine.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server } from '../lab/index.ts'
import { joinMeeting, openPreview, press } from '../core/meetings/meetingui.mjs'
import { openDevice } from '../messaging/spaces.mjs'
import { createBoard, openMeetingBoard, switchWhiteboards, useTool, waitUntilSaved } from './whiteboard.mjs'

const server = new Server()
const options = { timeout: 180_000 }
const strokes = 40
let browser

before(async () => {
  [browser] = await Promise.all([chromium(), server.start().then(() => switchWhiteboards(server, 'on'))])
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

async function measureStrokes(t, sender, receiver) {
  await sender.page.evaluate(() => addEventListener('pointerup', () => (window.times ??= []).push(Date.now()), { capture: true }))
  await receiver.page.evaluate(() => new MutationObserver(() => (window.times ??= []).push(Date.now())).observe(document.querySelector('.wb-elements'), { childList: true }))
  for (let i = 0; i < strokes; i++) {
    await useTool(sender, '', ...Array.from({ length: 10 }, (_, j) => [10 * i - 200 + j, -10 * j]))
    await receiver.page.waitForFunction((count) => window.times?.length > count, i)
  }
  const [sent, shown] = await Promise.all([sender, receiver].map(({ page }) => page.evaluate(() => window.times)))
  await Promise.all([sender, receiver].map(({ page }) => page.close()))
  const delays = sent.map((time, i) => shown[i] - time).sort((a, b) => a - b)
  const p95 = delays[0.95 * strokes - 1]
  t.diagnostic(`${strokes} strokes: median ${delays[strokes / 2]} ms, p95 ${p95} ms, maximum ${delays.at(-1)} ms`)
  assert.ok(delays.length === strokes && delays.every((delay) => delay >= 0), String(delays))
}

test('the time until a stroke reaches another participant of a meeting', options, async (t) => {
  const addParticipant = async (name, host) => openMeetingBoard(await joinMeeting(await openPreview(browser, server, name, { host })))
  const ann = await addParticipant('Ann')
  await measureStrokes(t, ann, await addParticipant('Ben', ann))
})

test('the time until a stroke reaches another member of a space', options, async (t) => {
  const alice = await openDevice(browser, server, 'Alice Moreau')
  const bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice })
  await alice.createGroup('Design', ['Bob'])
  await createBoard(alice, 'Sketches')
  await bob.openSpace('Design')
  await press(bob, 'open-board')
  await waitUntilSaved(bob)
  await measureStrokes(t, alice, bob)
})
