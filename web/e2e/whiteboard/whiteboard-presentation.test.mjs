// A presented whiteboard gives way to a shared screen.
import { test } from 'node:test'
import { chromium, Server } from '../lab/index.ts'
import { joinMeeting, openPreview, press } from '../core/meetings/meetingui.mjs'
import { openMeetingBoard } from './whiteboard.mjs'

test('a screen share ends the presentation', { timeout: 240_000 }, async (t) => {
  const server = new Server()
  const [browser] = await Promise.all([chromium(), server.start()])
  t.after(() => Promise.all([browser.close(), server.stop()]))
  const ann = await joinMeeting(await openPreview(browser, server, 'Ann'))
  const ben = await joinMeeting(await openPreview(browser, server, 'Ben', { host: ann, hue: 30, fps: 2 }))
  await openMeetingBoard(ann)
  await press(ann, 'board-present')
  await ben.meets('.board-presenter', 'Ann is presenting')
  await press(ben, 'screen')
  await Promise.all([ann, ben].map((person) => person.meets('.notice', 'A screen share has ended the whiteboard presentation')))
  await ann.page.waitForSelector('[data-action=board-present]')
  await ben.page.waitForSelector('.wb', { state: 'detached' })
})
