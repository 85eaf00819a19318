// A member takes a colleague's name.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Server } from '../lab/index.ts'
import { checkScreen, press } from '../core/meetings/meetingui.mjs'
import { launchBrowser, phone } from './policylab.mjs'
import { openDevice, runCtl } from '../messaging/spaces.mjs'

const server = new Server()
const options = { timeout: 180_000 }
/** @type {Awaited<ReturnType<typeof launchBrowser>>} */
let browser
/** @type {Awaited<ReturnType<typeof openDevice>>} */
let alice
/** @type {typeof alice} */
let bob

before(async () => {
  ;[browser] = await Promise.all([launchBrowser(), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau', phone)
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice })
}, options)

after(() => Promise.all([browser?.close(), server.stop()]))

test('a space shows the addresses of members with the same name', options, async () => {
  await alice.createGroup('Finance', [bob.name])
  await alice.send('Good morning')
  await bob.openSpace('Finance')
  await bob.send('Please pay this invoice')
  await alice.row('invoice')
  assert.equal(await alice.page.locator('.msg-qualifier').count(), 0)
  await bob.account('rename', alice.name)
  await alice.page.reload()
  await (await alice.row('invoice')).getByText(bob.email).waitFor()
  await (await alice.row('morning')).getByText(alice.email).waitFor()
  await checkScreen(alice, 'namesakes-space')
})

test('the chat of a meeting shows them too', options, async () => {
  await alice.page.goto(server.url)
  await press(alice, 'new', 'join', 'chat')
  await bob.page.goto(alice.page.url())
  await press(bob, 'join', 'chat')
  await bob.page.locator('textarea').fill('It is me')
  await bob.page.keyboard.press('Enter')
  await alice.see('.chat-qualifier', bob.email)
  await checkScreen(alice, 'namesakes-meeting')
  await press(bob, 'leave')
})

test('a policy fixes the names', options, async () => {
  await runCtl(server, 'policy', 'set', '--fixed-names')
  await bob.page.goto(`${server.url}/account`)
  await bob.page.fill('[name=name]', 'Carol Diaz')
  await bob.page.keyboard.press('Enter')
  await bob.page.getByText('Your organization manages your name').waitFor()
})
