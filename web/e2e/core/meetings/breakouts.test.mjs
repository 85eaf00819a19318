// Assigned breakout rooms, through the host's dialog.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from './meetingui.mjs'

const server = new Server()
const options = { timeout: 120_000 }
let browser

before(async () => {
  await server.start()
  browser = await chromium({ devices: 1 })
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

const awaitRoom = (person, name) => until(`${person.name} is in ${name}`, async () => name === await person.do(() => {
  const { breakouts, breakout } = window.sotto.state
  return breakouts.rooms.find(({ id }) => id === breakout)?.name ?? 'Main room'
}))

test('a host assigns breakout rooms and moves participants while they are open (C11)', options, async () => {
  const host = await joinMeeting(await openPreview(browser, server, 'Ann', { viewport: phone, scheme: 'light' }))
  const ben = await joinMeeting(await openPreview(browser, server, 'Ben', { host }))
  await press(host, 'more', 'breakouts')
  const findSelect = ({ name }) => host.page.locator('.placements label', { hasText: name }).locator('select')
  const place = (person, label) => findSelect(person).selectOption({ label })
  await host.page.fill('#breakout-count', '3')
  await place(ben, 'Room 3')
  const chie = await joinMeeting(await openPreview(browser, server, 'Chie', { host, lang: 'ja' }))
  assert.equal(await findSelect(chie).inputValue(), '2')
  await place(chie, 'Main room')
  await checkScreen(host, 'breakouts-plan')
  await press(host, 'open-breakouts')
  await host.page.waitForSelector('.breakouts')
  await awaitRoom(ben, 'Room 3')
  await awaitRoom(chie, 'Main room')

  const announced = chie.meets('.notice', '「ルーム 1」')
  for (const person of [ben, chie]) {
    await findSelect(person).focus()
    await place(person, 'Room 1')
    await awaitRoom(person, 'Room 1')
  }
  await host.page.getByText('Ben, Chie').waitFor()
  assert.ok(await findSelect(chie).evaluate((select) => select === document.activeElement))
  await checkScreen(host, 'breakouts-open')
  await ben.page.waitForSelector('.strip:has-text("Room 1")')
  await chie.page.waitForSelector('.strip:has-text("ルーム 1")')
  await announced
  await press(ben, 'chat')
  await ben.page.getByText('visible to everyone in this room').waitFor()

  await place(ben, 'Main room')
  await awaitRoom(ben, 'Main room')
  for (const person of [ben, chie]) {
    await person.page.reload()
    await joinMeeting(person)
  }
  await awaitRoom(chie, 'Room 1')
  await awaitRoom(ben, 'Main room')
  await press(host, 'end-now')
  await host.page.waitForSelector('[data-dialog=breakouts]', { state: 'hidden' })
  await awaitRoom(chie, 'Main room')
})
