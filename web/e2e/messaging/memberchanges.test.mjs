// What a change of the members of a large space costs another member's client.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { chromium, Server, until } from '../lab/index.ts'
import { connectSdk } from './messaging.mjs'
import { openDevice, runCtl } from './spaces.mjs'

test('one new member costs a page a few kilobytes, and Enter adds the exact match', { timeout: 240_000 }, async (t) => {
  const server = new Server()
  const [browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  t.after(() => Promise.all([browser.close(), server.stop()]))
  let [bytes, listings] = [0, 0]
  function prepare(page) {
    page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => { bytes += payload.length }))
    page.on('response', async (response) => {
      if (response.url().endsWith('/members')) listings++
      if (response.url().includes('/api/')) bytes = (await response.body().catch(() => '')).length + bytes
    })
  }
  const alice = await openDevice(browser, server, 'Alice Moreau')
  const bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, prepare })
  const file = join(server.data, 'staff.csv')
  const staff = Array.from({ length: 900 }, (_, i) => `staff${i}@example.org,Staff ${1000 + i},Staff`)
  writeFileSync(file, ['email,name,groups', 'adrian.young@example.org,Adrian Young,', 'ian.young@example.org,Ian Young,', ...staff].join('\n'))
  await runCtl(server, 'users', 'import', file)
  await alice.createGroup('Company', ['Bob Ito'])
  await alice.click('details')
  await alice.click('follow-group')
  await (await alice.see('dialog label', 'Staff')).click()
  await alice.click('confirm')
  await bob.openSpace('Company')
  await bob.see('.msg-main', '902 members')
  await alice.see('.msg-main', '902 members')
  await pause(5000)

  ;[bytes, listings] = [0, 0]
  await alice.click('add-members')
  await alice.pickPerson('ian.young@example.org', 'Ian Young')
  await alice.click('confirm')
  await bob.see('.msg-notice', /added Ian Young/)
  await bob.see('.msg-main', '903 members')
  await pause(3000)
  t.diagnostic(`${bytes} bytes`)
  assert.ok(listings === 0 && bytes < 20_000, `${listings} listings, ${bytes} bytes`)
  await bob.composer().pressSequentially('@ian y')
  assert.match(await (await bob.see('[role=option]', 'Young')).first().textContent(), /^(?!.*Adrian).*Ian Young/)
})

test('the SDK follows a list of over 1000 members by its changes', { timeout: 240_000 }, async (t) => {
  const server = new Server('[server]\nembedders = ["http://localhost:5180"]\n') // so that it serves the SDK
  const [browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  t.after(() => Promise.all([browser.close(), server.stop()]))
  const alice = await openDevice(browser, server, 'Alice Moreau')
  const file = join(server.data, 'staff.csv')
  writeFileSync(file, ['email,name,groups', 'ian@example.org,Ian Young,', ...Array.from({ length: 1100 }, (_, i) => `staff${i}@example.org,Staff ${i},Staff`)].join('\n'))
  await runCtl(server, 'users', 'import', file)
  await alice.createGroup('Company', [])
  await alice.click('details')
  await alice.click('follow-group')
  await (await alice.see('dialog label', 'Staff')).click()
  await alice.click('confirm')
  await alice.see('.msg-main', /1,?101 members/)
  let [bytes, listings] = [0, 0]
  const sdk = await connectSdk(browser, server, alice, (page) => {
    page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => { bytes += payload.length }))
    page.on('request', (request) => { if (request.method() === 'GET' && request.url().endsWith('/members')) listings++ })
  })
  const { account } = (await sdk.evaluate(() => window.client.spaces[0].members.list())).at(-1)
  const awaitMembers = (...want) => until(`${want[0]} members, of whom ${want[1]} moderate`, async () => isDeepStrictEqual(want, await sdk.evaluate(() => {
    const { current } = window.client.spaces[0].members
    return [current.length, current.filter(({ moderator }) => moderator).length]
  })))
  await pause(2000)

  ;[bytes, listings] = [0, 0]
  await alice.click('add-members')
  await alice.pickPerson('ian@example.org', 'Ian Young')
  await alice.click('confirm')
  await awaitMembers(1102, 1)
  await sdk.evaluate((member) => window.client.spaces[0].members.promote(member), account)
  await awaitMembers(1102, 2)
  await sdk.evaluate((member) => window.client.spaces[0].members.remove(member), account)
  await awaitMembers(1101, 1)
  await pause(2000)
  t.diagnostic(`${bytes} bytes`)
  assert.ok(listings === 0 && bytes < 50_000, `${listings} listings, ${bytes} bytes`)
})
