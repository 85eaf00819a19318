// A space of over 1000 members that follows a directory group.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { hangUp, inCall, prompt, startCall } from './calls.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { keys, pushSettings, receive, serviceOrigin } from './pushservice.mjs'
import { callApi, inspectScreen, openDevice, phone, readSpaceId, runCtl } from './spaces.mjs'

const server = new Server(`[messaging]\n${pushSettings}`)
const options = { timeout: 180_000 }
const listings = [] // requests for the whole member list
let browser
let alice // the moderator
let bob // Japanese, on a phone

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  const rows = Array.from({ length: 1100 }, (_, i) => `staff${i}@example.org,Staff ${1000 + i},All staff`)
  const file = join(server.data, 'staff.csv')
  writeFileSync(file, ['email,name,groups', 'mio@example.org,田中 美緒,All staff;Sales', ...rows].join('\n'))
  await runCtl(server, 'users', 'import', file)
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

const listShown = ({ page }) => page.locator('.msg-members li').evaluateAll((rows) => rows.map((row) => row.dataset.account))

test('a moderator follows a group, and a joiner of the group gets the history', options, async () => {
  await alice.createGroup('Company', [])
  await alice.send('Welcome')
  await alice.row('Welcome')
  await alice.click('details')
  await alice.click('follow-group')
  await (await alice.see('dialog label', 'All staff')).click()
  await alice.see('dialog', 'Whoever controls the group')
  await inspectScreen(alice, 'follow-group')
  await alice.click('confirm')
  await alice.page.locator('dialog').waitFor({ state: 'detached' })
  await alice.see('[data-access=group]', 'All staff')

  bob.page.on('request', (request) => { if (request.method() === 'GET' && request.url().endsWith('/members')) listings.push(request.url()) })
  await runCtl(server, 'groups', 'add', 'All staff', bob.email)
  await bob.openSpace('Company')
  await bob.row('Welcome')
  await bob.see('[data-access=group]', 'All staff')
  await bob.see('.msg-notice', 'ほか 492 人')

  await alice.click('open-space') // a second notice folds both on a phone
  await alice.click('confirm')
  const notice = await bob.see('[data-access=open]')
  await inspectScreen(bob, 'large-phone')
  const viewport = bob.page.viewportSize()
  await bob.page.setViewportSize({ ...viewport, height: 400 }) // with the keyboard open
  await until('one line of notices', async () => (await bob.page.locator('.msg-access').boundingBox()).height < 45)
  await inspectScreen(bob, 'large-phone-keyboard')
  await bob.page.setViewportSize(viewport)
  const folded = (await notice.boundingBox()).height
  await bob.click('expand-policies')
  await until('the whole notice', async () => (await notice.boundingBox()).height > folded)
})

test('members are mentioned, paged, searched and removed without the whole list', options, async () => {
  await bob.composer().pressSequentially('@Staff 207')
  await (await bob.see('[role=option]', 'Staff 2071')).click()
  await bob.page.keyboard.insertText('@田中美緒さん、お願いします')
  await bob.click('send')
  await alice.see('.msg-mention', 'Staff 2071')
  await alice.see('.msg-mention', '田中 美緒')
  await alice.send('@all lunch')
  await bob.see('.msg-row.mentioned', 'lunch')
  await alice.see('.msg-receipts', 'Seen by 1')

  await bob.click('details')
  await bob.see('.msg-members li', 'Alice Moreau')
  await inspectScreen(bob, 'large-members-phone')
  const first = await listShown(bob)
  assert.equal(first.length, 50)
  await bob.click('next-members')
  await until('the second page', async () => new Set([...first, ...await listShown(bob)]).size === 100)
  for (const device of [alice, bob]) {
    await device.page.fill('#msg-member-search', '田中')
    await until('one match', async () => (await listShown(device)).length === 1)
  }
  await inspectScreen(alice, 'large-members')
  await alice.click('member-menu')
  await alice.click('remove')
  await alice.click('confirm')
  await bob.see('.msg-member-list', '該当するメンバーはいません')
  await alice.see('.msg-notice', 'Alice Moreau removed 田中 美緒')
  assert.deepEqual(listings, [])
})

test('a member is found by name where the directory needs a whole address', options, async () => {
  await runCtl(server, 'policy', 'set', '--sign-up', 'open')
  await bob.page.goto(`${server.url}/messages/${readSpaceId(alice)}`)
  await bob.composer().pressSequentially('@Staff 198')
  await bob.see('[role=option]', 'Staff 1981')
  assert.deepEqual(await bob.account('findPeople', 'Staff 1981'), [])
  await bob.composer().fill('')
})

test('a member who is away is notified of a mention of all and of a call, and joins it', options, async () => {
  const space = readSpaceId(alice)
  const serverKey = Buffer.from((await callApi(bob, 'GET', '/push')).key, 'base64url')
  assert.equal(await callApi(bob, 'PUT', '/push/subscription', { endpoint: `${serviceOrigin}/bob`, keys }), null)
  await bob.page.goto(`${server.url}/icons/icon-192.png`)
  await alice.send('@all town hall')
  const sequence = Number(await (await alice.row('town hall')).getAttribute('data-sequence'))
  assert.deepEqual(JSON.parse((await receive(serverKey)).plaintext), { space, sequence, mention: true })
  await startCall(alice)
  assert.deepEqual(JSON.parse((await receive(serverKey)).plaintext), { space, sequence: sequence + 1 })
  await bob.page.goto(`${server.url}/messages/${space}?camera=off`)
  await bob.page.click('[data-action=start-meeting][aria-label*="参加"]')
  await inCall(bob, 2)
  for (const device of [bob, alice]) await hangUp(device)
  await alice.see('[data-call=ended]', 'Alice Moreau and Bob Ito')
})

test('a page that does not show the space neither rings nor requests its call', options, async () => {
  await bob.page.goto(`${server.url}/messages`)
  await bob.see('.msg-space', 'Company')
  const requests = []
  bob.page.on('request', (request) => requests.push(request.url()))
  await startCall(alice)
  await bob.see('.msg-badge', '1')
  assert.ok(!await bob.page.isVisible(prompt))
  const earlier = [...requests]
  await bob.openSpace('Company')
  const sequence = await (await bob.see('.msg-row:has([data-call=active])')).getAttribute('data-sequence')
  assert.deepEqual([...earlier.filter((url) => url.endsWith(`/calls/${sequence}`)), ...listings], [])
  await hangUp(alice)
  await bob.page.locator('[data-call=active]').waitFor({ state: 'detached' })
  if (!await alice.page.isVisible('[data-section=group]')) await alice.click('details')
})

test('a leaver of the group loses the space, and the moderator stops following', options, async () => {
  await runCtl(server, 'groups', 'remove', 'All staff', bob.email)
  await alice.see('.msg-notice', 'Bob Ito left')
  await bob.page.locator('.msg-space').waitFor({ state: 'detached' })
  await alice.click('unfollow-group')
  await alice.click('confirm')
  await alice.page.locator('[data-access=group]').waitFor({ state: 'detached' })
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})

test('a moderator learns that a contact rule keeps a joiner out', options, async () => {
  await runCtl(server, 'messaging', 'rules', 'add', 'deny', 'account:mio@example.org', `account:${alice.email}`)
  await alice.click('details')
  await alice.createGroup('Deals', [])
  await alice.click('details')
  await alice.click('follow-group')
  await (await alice.see('dialog label', 'Sales')).click()
  await alice.click('confirm')
  await alice.page.locator('dialog').waitFor({ state: 'detached' })
  await alice.see('[data-section=group]', 'a contact rule keeps them out or')
  assert.equal((await listShown(alice)).length, 1)
  await inspectScreen(alice, 'unreached-members')
})
