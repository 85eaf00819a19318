// The chat and the recording of a call return to its space (row N14).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { answerCall, hangUp, inCall, listenForSounds, openCallChat, playCallRecording, startCall, writeInCall } from '../messaging/calls.mjs'
import { consentDialog, decline } from '../core/e2ee/consent.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { call } from './library.mjs'
import { checkScreen, laptop, phone, press } from '../core/meetings/meetingui.mjs'
import { Device } from '../messaging/messaging.mjs'
import { runCtl } from '../identity/policylab.mjs'

const server = new Server('[recording]\nenabled = true\n')
const options = { timeout: 280_000 }
const mark = '[data-mark=archive]'
let browser, alice, bob, carol, guest

const readState = ({ page }) => page.evaluate(() => window.sotto.state)

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, '/?camera=off', { viewport: laptop })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('.shell-nav a[href^="/messages"]')))
  await alice.createGroup('Launch', ['Bob'])
  await bob.openSpace('Launch')
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual([alice, bob].flatMap((device) => device.errors), [])
})

test('Record asks before it ends the encryption, and nothing is saved under Zero-Trust', options, async () => {
  await startCall(alice)
  await bob.click('decline-call')
  await press(alice, 'more', 'record')
  await alice.see(consentDialog)
  await decline(alice)
  const { room, encryption, recording } = await readState(alice)
  assert.deepEqual([encryption.mode, recording.active], ['encrypted', false])

  await alice.see(mark)
  await writeInCall(alice, 'Off the record')
  execFileSync(server.binary, ['ctl', '-data', server.data, 'encryption', 'set', room, 'zero-trust'])
  await alice.page.locator(mark).waitFor({ state: 'detached' })
  await writeInCall(alice, 'Strictly off the record')
  await hangUp(alice) // the next test finds that this card has no thread
  await alice.see('[data-call=declined]')
})

test('a guest is told that the chat is saved, and the members post it once', options, async () => {
  await approveConnector(server, 'recorder', join(server.data, 'recorder/service.key'))
  await startCall(alice)
  await answerCall(bob)
  const heard = await listenForSounds(alice)
  guest = await Device.open(browser, server, 'Gus', `/m/${(await readState(alice)).room}?name=Gus&camera=off&microphone=off`, { viewport: phone })
  await guest.click('join')
  await until('the knock has a sound', () => heard.notes > 0)
  await alice.click('admit')
  await inCall(guest, 3)
  await guest.see(mark, 'Chat is saved')

  await press(alice, 'more', 'record')
  await guest.see(mark, 'Chat and recording are saved')
  await until('there are two seconds of it', async () => Date.now() - (await readState(alice)).recording.since > 2000)
  await press(alice, 'more', 'record')
  await writeInCall(guest, '12*4*365 yen <b>')
  await guest.see('.chat-archived', 'saved to the space')
  await checkScreen(guest, 'call-guest')
  await writeInCall(alice, 'Sent by mistake')
  await (await alice.see('.line.own')).hover()
  await press(alice, 'line', 'delete')
  await writeInCall(bob, '了解です')
  await alice.see('.line', '了解です')
  await guest.page.close()
  await Promise.all([hangUp(alice), hangUp(bob)])

  for (const device of [alice, bob]) {
    await device.see('.msg-main [data-action=open-thread]', '1 reply')
    await device.page.locator('.shell-nav a[href="/activity"] .shell-badge').waitFor({ state: 'hidden' })
  }
  await playCallRecording(bob)
  await bob.click('close')
  await bob.page.setViewportSize({ width: 1400, height: 700 })
  await openCallChat(bob, '了解です')
  assert.deepEqual(await bob.page.locator('.call-chat li > *').allTextContents(), ['Gus', '12*4*365 yen <b>', 'Bob Ito', '了解です'])
  assert.deepEqual(await bob.page.locator('.msg-main [data-action=open-thread]').allTextContents(), ['1 reply'])
  assert.equal(await bob.page.locator('[data-recording]').count(), 1)
  await checkScreen(bob, 'call-archive')
  for (const file of ['core.db', 'core.db-wal'].map((name) => join(server.data, name)).filter(existsSync)) assert.ok(!readFileSync(file).includes('12*4*365'))
})

test('the recording plays for the current members, until its owner ends that', options, async () => {
  const [{ id }] = (await call(alice.page, 'POST', '/api/v1/library', {})).entries
  const open = async ({ page }) => (await call(page, 'POST', `/api/v1/library/${id}/open`, {})).status
  carol = await Device.open(browser, server, 'Carol Diaz', '/', { viewport: laptop })
  await carol.signUp(await alice.invite(carol.email))
  assert.equal(await open(carol), 404)
  await press(alice, 'details', 'add-members')
  await alice.pickPerson('Carol', 'Carol')
  await alice.click('confirm')
  await carol.page.click('.shell-nav a[href^="/messages"]')
  await carol.openSpace('Launch')
  await playCallRecording(carol)
  await carol.click('close')
  assert.equal((await call(carol.page, 'POST', `/api/v1/library/${id}/unpost`, {})).status, 404)

  await alice.page.click('.shell-nav a[href="/recordings"]')
  await alice.see('.recordings li', 'Posted in a space')
  await press(alice, 'share', 'unpost')
  await alice.see('dialog', 'Only you can play')
  await bob.page.reload()
  await bob.see('[data-recording=gone]')
  assert.equal(await open(carol), 404)
})

test('a client that does not show that the chat is saved is left out of the copy', options, async () => {
  await alice.page.keyboard.press('Escape')
  await alice.page.click('.shell-nav a[href^="/messages"]')
  await alice.openSpace('Launch')
  await startCall(alice)
  await carol.click('decline-call')
  await answerCall(bob)
  // Its requests are those of the SDK and of earlier releases.
  const prepare = (page) => page.routeWebSocket(/\/ws/, (socket) => {
    const upstream = socket.connectToServer()
    socket.onMessage((frame) => upstream.send(JSON.stringify({ ...JSON.parse(frame), archivable: undefined })))
  })
  guest = await Device.open(browser, server, 'Olga', `/m/${(await readState(alice)).room}?name=Olga&camera=off&microphone=off`, { viewport: laptop, prepare })
  await guest.click('join')
  await alice.click('admit')
  await inCall(guest, 3)
  await writeInCall(guest, 'Nobody told me')
  await writeInCall(bob, 'A line of Bob')
  await writeInCall(alice, 'A line of Alice')
  await alice.see('.line', 'Nobody told me')
  await bob.page.close() // so that Alice posts the copy
  await guest.page.close()
  await hangUp(alice)
  await alice.page.locator('.msg-main [data-action=open-thread]').nth(1).waitFor()
  await openCallChat(alice, 'A line of Bob')
  assert.deepEqual(await alice.page.locator('.call-chat li p').allTextContents(), ['A line of Bob', 'A line of Alice'])
})

test('erasing an account deletes the copies of its lines that others posted', options, async () => {
  assert.equal((await runCtl(server, 'messaging', 'erase', '--yes', carol.email)).messages, 0)
  assert.equal((await runCtl(server, 'messaging', 'erase', '--yes', bob.email)).messages, 2)
  await alice.page.locator('.call-chat').waitFor({ state: 'detached' })
})

test('members whom a contact rule separates are not rung, and cannot join', options, async () => {
  await runCtl(server, 'messaging', 'rules', 'add', 'deny', `account:${bob.email}`, `account:${carol.email}`)
  await alice.page.goto(`${server.url}/messages?camera=off`)
  await alice.openSpace('Launch')
  await startCall(alice)
  await carol.click('join-call')
  await carol.see('.notice', 'rules do not allow contact')
  assert.equal(await carol.page.locator('[data-dialog=incoming-call], .meeting').count(), 0)
})
