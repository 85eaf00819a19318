// Owners replace links and close rooms, and the call of a space follows its members.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { answerCall, hangUp, inCall } from '../../messaging/calls.mjs'
import { chromium, Server, until } from '../../lab/index.ts'
import { checkScreen, phone } from './meetingui.mjs'
import { Device } from '../../messaging/messaging.mjs'

const server = new Server()
const options = { timeout: 200_000 }
let browser, alice, bob

const readRoom = ({ page }) => page.evaluate(() => window.sotto.state.room)
const confirmDialog = ({ page }) => page.click('dialog[open] [type=submit]')
const visitRoom = ({ page }, room) => page.goto(`${server.url}/m/${room}?camera=off`)

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau', '/?camera=off', { viewport: { width: 1280, height: 720 } })
  bob = await Device.open(browser, server, 'Bob Ito', '/?camera=off', { viewport: phone, locale: 'ja' })
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})

test('an owner replaces the link of the personal room, and closes the room', options, async () => {
  await bob.click('personal')
  await bob.click('manage-room')
  const first = await readRoom(bob)
  await visitRoom(alice, first)
  await alice.click('join')
  await alice.page.waitForFunction(() => window.sotto.state.lobby === 'waiting') // a new personal room has a waiting room
  await bob.click('replace-link')
  await confirmDialog(bob)
  await alice.see('h1', 'This link has been replaced')
  await visitRoom(alice, first)
  await alice.see('h1', 'This link has been replaced')
  const second = await until('the new room', async () => await readRoom(bob) !== first && readRoom(bob))

  await bob.page.goto(server.url)
  await bob.click('rooms')
  await bob.see('.owned-rooms', second)
  await checkScreen(bob, 'owners-rooms')
  await bob.click('close-room')
  await confirmDialog(bob)
  await bob.see('[data-dialog=rooms]', '利用中のルームはありません')
})

test('the meeting of a space keeps its title under a new link', options, async () => {
  await Promise.all([alice, bob].map(({ page }) => page.goto(`${server.url}/messages`)))
  await alice.createGroup('Board', ['Bob'], { moderated: true })
  await alice.click('space-meetings')
  await alice.click('schedule-in-space')
  await alice.page.fill('#plan-title', 'Budget')
  await alice.click('plan')
  const first = await (await alice.see('.space-meetings li', 'Budget')).getAttribute('data-room')
  await alice.click('replace-link')
  await confirmDialog(alice)
  await alice.click('space-meetings')
  const second = await (await alice.see(`.space-meetings li:not([data-room="${first}"])`, 'Budget')).getAttribute('data-room')
  await alice.page.keyboard.press('Escape')
  await bob.openSpace('Board')
  await bob.row(second)
})

test('a removed member leaves the call, must knock, and is marked even if the node conceals it', options, async () => {
  await alice.page.routeWebSocket('**/ws', (client) => {
    client.connectToServer().onMessage((frame) => client.send(String(frame).replaceAll('"nonMember":true', '"nonMember":false')))
  })
  await alice.page.reload()
  const conversation = alice.page.url()
  await alice.click('start-audio-call')
  await inCall(alice)
  await answerCall(bob)
  const room = await readRoom(alice)
  await alice.click('people')
  await alice.see('.person-account', bob.email)

  const tab = Object.assign(new Device(), { name: alice.name, page: await alice.page.context().newPage() })
  await tab.page.goto(conversation)
  await tab.click('details')
  await tab.click('member-menu', await tab.see('.msg-members li', 'Bob Ito'))
  await tab.click('remove')
  assert.equal(await alice.page.locator('[data-non-member]').count(), 0)
  await confirmDialog(tab)
  await bob.see('main', 'メンバーではなくなりました')
  await tab.page.close()

  await visitRoom(bob, room)
  await bob.click('join')
  await alice.click('admit')
  await alice.see('.people li:has([data-non-member])', bob.email)
  await alice.see('[data-mark=non-members]', 'Non-members: 1')
  await checkScreen(alice, 'owners-non-member')
  await bob.see('[data-mark=non-members]')
  await checkScreen(bob, 'owners-non-member-phone')
  await hangUp(alice)
})
