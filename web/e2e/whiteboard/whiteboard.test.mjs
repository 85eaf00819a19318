// The whiteboard of an encrypted meeting, among three guests.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server } from '../lab/index.ts'
import { joinMeeting, openPreview, press } from '../core/meetings/meetingui.mjs'
import { addText, createNetwork, expectSameDrawing, openMeetingBoard, switchWhiteboards, useTool } from './whiteboard.mjs'

const server = new Server()
const options = { timeout: 180_000 }
const secret = 'The merger closes on Friday'
let browser

before(async () => {
  [browser] = await Promise.all([chromium(), server.start().then(() => switchWhiteboards(server, 'on'))])
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('three browsers draw at once, one of them offline, and end with the same drawing (FI5, K14)', options, async () => {
  const ann = await openMeetingBoard(await joinMeeting(await openPreview(browser, server, 'Ann')))
  await addText(ann, 'note', [0, -80], secret)
  const network = createNetwork()
  const [ben, chie] = await Promise.all([['Ben'], ['Chie', network.prepare]].map(async ([name, prepare]) => {
    const person = await joinMeeting(await openPreview(browser, server, name, { host: ann, prepare }))
    await press(person, 'open-board')
    return person
  }))
  const people = [ann, ben, chie]
  await expectSameDrawing(people, 'note')

  await network.setOffline(true)
  await Promise.all([
    useTool(ann, 'pen', [-300, 0], [-250, -60], [-200, 20]).then(() => addText(ann, 'text', [0, -80], '!')),
    useTool(ben, 'ellipse', [200, -50], [300, 50]),
    useTool(chie, 'arrow', [-100, 50], [100, 50]).then(() => addText(chie, 'text', [0, -80], '?')),
  ])
  await expectSameDrawing([ann, ben], 'note pen ellipse')
  await expectSameDrawing([chie], 'note arrow')
  await network.setOffline(false)
  assert.match(await expectSameDrawing(people, 'note pen ellipse arrow'), /Friday(!\?|\?!)/)

  await switchWhiteboards(server, 'off')
  await ben.page.getByText('An administrator has turned off whiteboards.').waitFor()
})
