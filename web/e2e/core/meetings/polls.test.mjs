// Polls among three guests. The tests share one meeting.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Person, Server } from '../../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from './meetingui.mjs'
import { createPoll, expectVotes, findPoll, openPolls, vote } from './polls.mjs'

const server = new Server()
const options = { timeout: 120_000 }
const question = 'Where do we have <b>lunch</b>?'
const requests = []
let browser, ann, ben, chie

const prepare = (page) => page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => {
  if (/"poll\.(create|vote)"/.test(payload)) requests.push(JSON.parse(payload))
}))
const addParticipant = async (name, more) => joinMeeting(await openPreview(browser, server, name, { host: ann, prepare, ...more }))

before(async () => {
  await server.start()
  browser = await chromium({ devices: 1 })
  ann = await addParticipant('Ann', { scheme: 'light' })
  ben = await addParticipant('Ben')
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('an incomplete poll is refused and keeps its text', options, async () => {
  await openPolls(ben.page)
  await press(ben, 'new-poll')
  await ben.page.keyboard.type('Lunch?\n')
  await ben.page.getByText('at least two options').waitFor()
  assert.equal(await ben.page.inputValue('#poll-question'), 'Lunch?')
  await checkScreen(ben, 'poll-new')
  await ben.page.keyboard.press('Escape')
})

test('a poll is encrypted, outlasts its creator and takes one vote each (C11)', options, async () => {
  await createPoll(ben.page, question, ['Soba shop', 'Curry house', '社員食堂'])
  await vote(ben.page, question, 'Soba shop')
  await press(ann, 'open-poll')
  await vote(ann.page, question, '社員食堂')
  await expectVotes(ben.page, question, [1, 0, 1])
  await press(ben, 'leave')

  chie = await addParticipant('Chie', { viewport: phone, lang: 'ja' })
  await chie.page.waitForSelector('.poll-strip')
  await checkScreen(chie, 'poll-strip')
  await press(chie, 'open-poll')
  await findPoll(chie.page, question).waitFor()
  assert.equal(await chie.page.locator('.poll-result, [data-action=end-poll]').count(), 0)
  await checkScreen(chie, 'poll-vote')
  await vote(chie.page, question, '社員食堂')
  await chie.page.reload()
  await joinMeeting(chie)
  for (const { page } of [ann, chie]) await expectVotes(page, question, [1, 0, 2])
  assert.equal(await chie.page.locator('[data-action=vote]').count(), 0)

  assert.equal(await ann.do(() => window.sotto.ask('poll.create', { text: 'plain' }).catch((e) => e.code)), 'forbidden')
  assert.deepEqual(requests.map(({ text }) => text), ['', '', '', ''])
  for (const { sealed } of requests) assert.doesNotMatch(Buffer.from(sealed, 'base64url').toString(), /lunch|option/)
  assert.equal(new Set(requests.slice(1).map(({ sealed }) => sealed.length)).size, 1, 'the length reveals no choice')
})

test('a host ends and deletes the poll of another participant', options, async () => {
  await createPoll(chie.page, 'Coffee afterwards?', ['Yes', 'No'])
  await checkScreen(ann, 'poll-results')
  const poll = findPoll(ann.page, 'Coffee')
  await poll.locator('[data-action=end-poll]').click()
  await chie.page.waitForSelector('[data-action=vote]', { state: 'detached' })
  await poll.locator('[data-action=delete-poll]').click()
  await press(ann, 'submit')
  await findPoll(chie.page, 'Coffee').waitFor({ state: 'detached' })
})

test('a guest has one vote in all tabs of the browser', options, async () => {
  const tab = new Person('The second tab', await chie.page.context().newPage())
  await tab.page.goto(`${server.url}${new URL(chie.page.url()).pathname}?name=Chie&microphone=off&camera=off`)
  await tab.page.waitForSelector('[data-action=move-call]') // Join becomes this button once the page has found the first tab
  await joinMeeting(tab)
  await expectVotes(tab.page, question, [1, 0, 2])
  assert.equal(await tab.page.locator('[data-action=vote]').count(), 0)

  await createPoll(ann.page, 'Dessert?', ['Yes', 'No'])
  await chie.page.waitForSelector('[data-action=vote]')
  await vote(tab.page, 'Dessert?', 'No')
  await expectVotes(chie.page, 'Dessert?', [0, 1])
  assert.equal(await findPoll(chie.page, 'Dessert?').locator('bdi:has(small)').evaluate((option) => option.firstChild.data), 'No')
  assert.equal(await chie.page.locator('[data-action=vote]').count(), 0)
  await vote(ann.page, 'Dessert?', 'Yes')
})
