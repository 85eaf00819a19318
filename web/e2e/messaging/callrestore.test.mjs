// A direct call in tabs that stay open while the database is restored, and what it leaves in them.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { answerCall, hangUp, openCallChat, outOfCall, startCall, writeInCall } from './calls.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { laptop } from '../core/meetings/meetingui.mjs'
import { Device } from './messaging.mjs'

const server = new Server()
const options = { timeout: 180_000 }
let browser, alice, bob

const runSql = (statement) => execFileSync('sqlite3', ['-cmd', '.timeout 60000', join(server.data, 'core.db'), statement], { encoding: 'utf8' })
const visit = ({ page }, path) => page.click(`.shell-nav a[href="${path}"]`)
const listTabKeys = ({ page }) => page.evaluate(() => Object.keys(sessionStorage).filter((key) => key !== 'sotto.frameTest'))

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, '/?camera=off', { viewport: laptop })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([visit(alice, '/messages'), visit(bob, '/calls')])
  await alice.click('new-conversation')
  await alice.click('new-direct', alice.page.locator('.menu'))
  await alice.pickPerson('Bob', 'Bob')
  await alice.see('.msg-who h2', 'Bob Ito')
  await alice.send('Do you have a minute?')
  await until('the message has arrived', async () => (await bob.page.title()).startsWith('(1)'))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})

test('a call rings and connects although a lost call had its sequence number', options, async () => {
  const backup = join(server.data, 'earlier.db')
  const readSequence = () => runSql('SELECT DISTINCT sequence FROM msg_call_party')
  runSql(`.backup ${backup}`)
  await startCall(alice)
  await bob.click('decline-call')
  await outOfCall(alice)
  await Promise.all([alice, bob].map((device) => device.see('[data-call=declined]')))
  const lost = readSequence()
  await server.kill()
  runSql(`.restore ${backup}`)
  await server.start()
  await Promise.all([alice, bob].map(({ page }) => page.locator('[data-call]').waitFor({ state: 'detached' })))
  await startCall(alice)
  assert.equal(readSequence(), lost)
  await answerCall(bob)
})

test('a direct call shows no room ID and no invitation, and saves its chat', options, async () => {
  for (const { page } of [alice, bob]) assert.match(await page.title(), /^(\(\d+\) )?Call · Sotto$/)
  await bob.see('[data-mark=archive]')
  await writeInCall(bob, 'Back again')
  await alice.page.evaluate(() => new MutationObserver(() => {
    window.sawInvitation ||= document.querySelector('.stage .invite') !== null
  }).observe(document.body, { childList: true, subtree: true }))
  await hangUp(bob)
  await outOfCall(alice)
  assert.equal(await alice.page.evaluate(() => window.sawInvitation), false)
  await openCallChat(alice, 'Back again')
})

test('signing out erases the tab’s room IDs and meeting tokens', options, async () => {
  assert.match((await listTabKeys(alice)).join(), /sotto\.pass\./)
  for (const action of ['account-menu', 'account', 'sign-out']) await alice.click(action)
  await alice.page.locator('.shell-nav').waitFor({ state: 'detached' })
  assert.deepEqual(await listTabKeys(alice), [])
})
