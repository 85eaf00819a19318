// A host tells a colleague from a guest with the same name, in the waiting room and when leaving.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { chromium, pictures, Server, until } from '../../lab/index.ts'
import { Device } from '../../messaging/messaging.mjs'

const small = { width: 160, height: 90 }
const awaitState = ({ page }, key, value) => until(`${key} is ${value}`, () => page.evaluate(([k, v]) => window.sotto.state[k] === v, [key, value]))
const readBadges = ({ page }, within) => page.locator(`${within} .affiliation`).evaluateAll((all) => all.map((e) => e.dataset.affiliation))

async function capture({ page }, name) {
  for (const [size, width, height] of [['phone', 375, 667], ['desktop', 1100, 667]]) {
    await page.setViewportSize({ width, height })
    await page.screenshot({ path: join(pictures, `waiting-${name}-${size}.png`), animations: 'disabled' })
  }
}

test('colleagues are marked, admitted automatically and preferred as the next host', { timeout: 600_000 }, async (t) => {
  mkdirSync(pictures, { recursive: true })
  const server = new Server()
  const browser = await chromium()
  t.after(() => Promise.all([browser.close(), server.stop()]))
  await server.start()
  const [ann, ben, guest] = await Promise.all(['Ann Moreau', 'Ben Ito', 'Guest'].map((name) => Device.open(browser, server, name, '/', small)))
  await ann.claim(server)
  await ben.signUp(await ann.invite(ben.email))
  await ann.click('schedule')
  assert.ok(await ann.page.isChecked('#plan-colleagues'))
  await capture(ann, 'schedule')
  await ann.click('plan')
  const room = await until('the meeting is scheduled', () => ann.page.evaluate(() => window.sotto.state.planned?.room))
  const enter = async (device, query = '') => {
    await device.page.goto(`${server.url}/m/${room}?camera=off&microphone=off${query}`)
    if (device !== guest) await until('the account is loaded', () => device.page.evaluate(() => window.sotto.account.state.user))
    await device.click('join')
  }
  const toggleColleagues = async (expected) => {
    await ann.page.click('.controls [data-action=more]')
    await ann.click('admit-colleagues')
    await until('the setting has changed', () => ann.page.evaluate((v) => window.sotto.state.door.colleagues === v, expected))
    if (await ann.page.isVisible('[data-action=admit-colleagues]')) await ann.page.keyboard.press('Escape')
  }

  await enter(ann, '&lang=ja')
  await awaitState(ann, 'screen', 'meeting')
  await toggleColleagues(undefined)
  await enter(guest, `&name=${encodeURIComponent('Ben Ito ✓ 組織内')}`)
  await ann.see('.strip.knocks', 'Ben Ito')
  assert.deepEqual(await readBadges(ann, '.strip.knocks'), ['guest'])
  await capture(ann, 'guest')
  await enter(ben)
  await ann.see('.strip.knocks [data-affiliation=colleague]')
  await capture(ann, 'both')
  await ann.click('who')
  await ann.see('.waiting li')
  assert.deepEqual(await readBadges(ann, '.waiting'), ['guest', 'colleague'])
  await capture(ann, 'list')

  await ann.click('admit', ann.page.locator('.waiting'))
  await awaitState(guest, 'screen', 'meeting')
  await ann.click('leave')
  await ann.see('#leave-successor', '未確認のゲスト：Ben Ito')
  assert.equal(await ann.page.inputValue('#leave-successor'), '')
  await ann.page.keyboard.press('Escape')

  await toggleColleagues('admit')
  await awaitState(ben, 'screen', 'meeting')
  await ann.click('leave')
  await ann.see('#leave-successor', '組織内：Ben Ito')
  await capture(ann, 'leave')
  await ann.page.keyboard.press('Enter')
  await awaitState(ben, 'role', 'host')
  await ben.page.evaluate(() => window.sotto.leave())
  await until('the guest is alone', () => guest.page.evaluate(() => window.sotto.state.people.length === 1))
  assert.equal(await guest.page.evaluate(() => window.sotto.state.role), 'participant')

  await ann.page.goto(`${server.url}/?lang=en`)
  await ann.click('details')
  await ann.click('transfer')
  await ann.page.fill('#plan-organizer', ben.email)
  await capture(ann, 'transfer')
  await ann.click('transfer-confirm')
  await ann.page.locator('.plans li').waitFor({ state: 'detached' })
  await ben.page.goto(server.url)
  await ben.see(`.plans li[data-room="${room}"]`)
  assert.deepEqual([ann, ben, guest].flatMap((device) => device.errors), [])
})
