// Invitees of a scheduled meeting, and editing it.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { Server, until } from '../../lab/index.ts'
import { Device } from '../../messaging/messaging.mjs'
import { launchBrowser, phone, review } from '../../identity/policylab.mjs'

const server = new Server()
const announcements = { invited: '招待', changed: '変更', cancelled: 'キャンセル' }
let browser

before(async () => { [browser] = await Promise.all([launchBrowser(), server.start()]) })
after(() => Promise.all([browser?.close(), server.stop()]))

const findNextMonday = () => new Date(Date.now() + (8 - new Date().getUTCDay()) * 86_400_000).toISOString().slice(0, 10)

/** Opens the announced meeting's details, and returns the properties of its calendar event. */
async function readNotice(invitee, notice, title) {
  await invitee.see('.notice', new RegExp(`${title}.*${announcements[notice]}`))
  const row = await invitee.see(`.plans [data-notice=${notice}]`, title)
  await review(invitee, `invitation-list-${notice}`)
  await invitee.click('details', row)
  await invitee.see('dialog', 'Alice Moreau')
  await review(invitee, `invitation-${notice}`)
  const [file] = await Promise.all([invitee.page.waitForEvent('download'), invitee.click('calendar')])
  const event = readFileSync(await file.path(), 'utf8').replaceAll('\r\n ', '').split('BEGIN:VEVENT')[1]
  return Object.fromEntries([...event.matchAll(/^([A-Z]+)[^:]*:(.*)/gm)].map(([, name, value]) => [name, value]))
}

// Row C10.
test('an invitee is told of an invitation, a change and a cancellation, and the link stays', { timeout: 240_000 }, async () => {
  const alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  const bob = await Device.open(browser, server, '伊藤 誠', '/', phone)
  bob.email = alice.email.replace(/^[^@]+/, 'ito')
  const events = []
  bob.page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => events.push(String(payload))))
  await (await bob.page.context().newCDPSession(bob.page)).send('Emulation.setTimezoneOverride', { timezoneId: 'Asia/Tokyo' })
  await bob.signUp(await alice.invite(bob.email))
  await until('the event socket is open', () => events.some((event) => event.includes('"ready"')))

  await alice.click('schedule')
  await alice.page.fill('#plan-title', 'Budget')
  await alice.page.fill('#plan-day', findNextMonday())
  await alice.page.selectOption('#plan-repeat', 'weekdays')
  await alice.page.fill('#plan-invitees', '伊藤誠') // spaces in names are ignored
  await alice.see('[data-action=add-invitee]', bob.name)
  await review(alice, 'schedule-form')
  await alice.page.keyboard.press('Enter')
  await alice.click('plan')
  await alice.see('.plan-invitees', bob.name)
  const invited = await readNotice(bob, 'invited', 'Budget')
  await bob.see('dialog', `毎週月〜金 (${new Intl.DateTimeFormat().resolvedOptions().timeZone})`)
  await bob.see('.plans li:not([data-notice])', 'Budget')
  await bob.page.keyboard.press('Escape')

  await alice.click('edit-meeting')
  await alice.see('[data-action=remove-invitee]', bob.name)
  await alice.page.fill('#plan-title', 'Budget, part 2')
  await alice.page.fill('#plan-time', '16:45')
  await alice.page.fill('#plan-day', '2020-01-06')
  await alice.page.fill('#plan-until', '2020-01-10')
  await alice.click('plan')
  await alice.see('dialog [role=alert]', 'This time is in the past.')
  await alice.page.fill('#plan-day', findNextMonday())
  await alice.page.fill('#plan-until', '')
  await review(alice, 'schedule-edit')
  await alice.click('plan')
  await alice.see('dialog h2', 'Meeting updated')
  await alice.see('.plans li', 'part 2')
  const changed = await readNotice(bob, 'changed', 'part 2')
  assert.deepEqual([changed.UID, changed.URL, changed.RRULE, changed.SUMMARY], [invited.UID, invited.URL, invited.RRULE, 'Budget\\, part 2'])
  assert.match(changed.DTSTART, /T164500/)
  await bob.page.keyboard.press('Escape')

  await alice.click('cancel')
  await alice.click('cancel-confirm')
  await alice.page.locator('.plans li').waitFor({ state: 'detached' })
  const cancelled = await readNotice(bob, 'cancelled', 'part 2')
  assert.deepEqual([cancelled.UID, cancelled.STATUS], [invited.UID, 'CANCELLED'])
  assert.deepEqual([invited, changed, cancelled].map((event) => event.SEQUENCE), ['1', '2', '3'])
  assert.equal(events.filter((event) => event.includes('"invitations"')).length, 3)
  const path = `/api/v1/meetings/${new URL(invited.URL).pathname.split('/')[2]}/cancellation.ics`
  assert.equal(await bob.page.evaluate(async (url) => (await fetch(url)).status, path), 401)
  await bob.page.reload()
  const row = await bob.see('.plans [data-notice=cancelled]')
  assert.equal(await bob.page.locator('.notice', { hasText: announcements.cancelled }).count(), 0, 'a cancellation is announced once')
  await bob.click('details', row)
  await bob.click('remove-invitation')
  await bob.page.locator('.plans li').waitFor({ state: 'detached' })
})
