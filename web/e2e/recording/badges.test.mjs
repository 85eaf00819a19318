// The badges of accounts and guests while a recording suspends end-to-end encryption.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { agree, isAsked } from '../core/e2ee/consent.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { checkScreen, joinMeeting, laptop, openPreview, phone, press } from '../core/meetings/meetingui.mjs'
import { Device } from '../messaging/messaging.mjs'

const server = new Server('[recording]\nenabled = true\n')
const options = { timeout: 240_000 }
const devicesOff = '?camera=off&microphone=off'
let browser, alice, bob

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, `/${devicesOff}`, { viewport: laptop })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

const expectBadges = ({ name, page }, selector, expected) => until(`${name} sees the badges in ${selector}`, async () => {
  const shown = await page.locator(`${selector} .identity:visible`).evaluateAll((badges) =>
    badges.map((badge) => `${badge.previousElementSibling.textContent.match(/^\w+/)}: ${badge.dataset.identity}`))
  assert.deepEqual(shown.sort(), expected)
  return true
})

// Row ME3.
test('badges stay during an unencrypted recording, cover late joiners, and say what they prove', options, async () => {
  await press(alice, 'new', 'join')
  await expectBadges(alice, '.tile', ['Alice: verified'])
  const gus = await joinMeeting(await openPreview(browser, server, 'Gus', { host: alice }))
  await press(gus, 'people')
  await expectBadges(gus, '.people', ['Alice: verified', 'Gus: guest'])
  const caveats = gus.page.getByRole('img', { name: /^Verified by .* only the server vouches/ })
  assert.equal(await caveats.count(), 0)

  await press(alice, 'more', 'record')
  await agree(alice, gus)
  await gus.page.waitForSelector('.recording-dot')
  await expectBadges(gus, '.people', ['Alice: verified', 'Gus: guest'])
  assert.equal(await caveats.count(), 2, 'on the tile and in the list')

  await bob.page.goto(server.url + new URL(alice.page.url()).pathname + devicesOff)
  const kei = await openPreview(browser, server, 'Kei', { host: alice, lang: 'ja', viewport: phone })
  for (const person of [bob, kei]) {
    await press(person, 'join')
    await person.page.waitForSelector('.recording-dot')
    if (await isAsked(person)) await agree(person) // unless the preview's warning was shown for long enough
  }
  const everyone = ['Alice: verified', 'Bob: verified', 'Gus: guest', 'Kei: guest']
  for (const person of [alice, gus, bob, kei]) await expectBadges(person, '.tile', everyone.filter((badge) => badge !== `${person.name}: guest`))
  const [warning, notices] = await Promise.all(['.strip.encryption', '.notices'].map((selector) => gus.page.locator(selector).boundingBox()))
  assert.ok(notices.y > warning.y + warning.height, 'notices cover the warning')
  await checkScreen(gus, 'badges-recording')
  await press(kei, 'encryption')
  await kei.page.waitForSelector('.identity-service:has-text("サーバーの情報に基づきます")')
  await checkScreen(kei, 'badges-explanation')

  await press(alice, 'more', 'record')
  await until('the encryption resumes', async () => await caveats.count() === 0)
  await expectBadges(gus, '.people', everyone)
})
