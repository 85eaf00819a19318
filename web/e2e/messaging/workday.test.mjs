// A working day of three colleagues, one of them with a laptop and a phone, through the visible controls.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { answerCall, hangUp, openCallChat, playCallRecording, prompt, startCall, stopsRinging, writeInCall } from './calls.mjs'
import { Server, until } from '../lab/index.ts'
import { checkScreen, laptop, phone, press } from '../core/meetings/meetingui.mjs'
import { Device } from './messaging.mjs'
import { awaitCached, awaitServiceWorker, startLink, startTrustingChromium } from './offline.mjs'
import { createPoll, expectVotes, vote } from '../core/meetings/polls.mjs'

const server = new Server('[recording]\nenabled = true\n')
const options = { timeout: 300_000 }
let browser, link, alice, bob, bobsPhone, carol

const openMessages = ({ page }) => page.locator('.shell-nav a[href^="/messages"]:visible, a[href="/messages"]:visible').first().click()

before(async () => {
  [browser, link] = await Promise.all([startTrustingChromium(), startLink(server), server.start()])
  const open = (name, via) => Device.open(browser, via, name, '/?camera=off', { viewport: laptop })
  ;[alice, bob, carol] = await Promise.all([open('Alice Moreau', server), open('Bob Ito', server), open('Carol Diaz', link)])
  await alice.claim(server)
  for (const colleague of [bob, carol]) await colleague.signUp(await alice.invite(colleague.email))
  bobsPhone = await Device.open(browser, server, bob.name, '/sign-in?camera=off', { viewport: phone, scheme: 'dark' })
  await bobsPhone.signIn()
  await bobsPhone.see('.shell-nav')
  await approveConnector(server, 'recorder', join(server.data, 'recorder/service.key'))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a team messages, calls, polls and records, and catches up after being offline (C17, N14)', options, async () => {
  const estimate = 'Hosting costs 12*4*365 yen'
  await openMessages(alice)
  await alice.createGroup('Launch', ['Bob', 'Carol'])
  await alice.send(estimate)
  await until('the home page counts the message', async () => (await bob.page.title()).startsWith('(1)'))
  await openMessages(carol)
  await carol.openSpace('Launch')
  await carol.shows([estimate])

  // Every device rings, and one answer stops the user's other device.
  await startCall(alice)
  await Promise.all([bob, bobsPhone, carol].map((device) => device.see(prompt, 'Alice Moreau')))
  await checkScreen(bobsPhone, 'workday-ringing')
  await carol.click('decline-call')
  await answerCall(bobsPhone)
  await stopsRinging(bob)

  await carol.send('I am on a train. Please record it.')
  await openMessages(alice)
  await alice.openSpace('Launch')
  await alice.row('Please record it')
  await alice.see('.meeting.floating .tile', 'Bob Ito')
  await checkScreen(alice, 'workday-floating')
  await alice.click('return')

  await press(alice, 'more', 'record')
  await bobsPhone.see('[data-mark=archive]', 'Chat and recording are saved')
  await createPoll(alice.page, 'When do we launch?', ['Monday', 'Friday'])
  await vote(bobsPhone.page, 'When do we launch?', 'Friday')
  await expectVotes(alice.page, 'When do we launch?', [0, 1])
  await writeInCall(alice, 'Friday it is')
  await until('two seconds are recorded', () => alice.page.evaluate(() => Date.now() - window.sotto.state.recording.since > 2000))
  await bobsPhone.page.keyboard.press('Escape')
  await hangUp(bobsPhone)
  await hangUp(alice) // without stopping the recording

  // The colleague who declined finds both in the space.
  await playCallRecording(carol)
  await carol.click('close')
  await openCallChat(carol, 'Friday it is')
  await checkScreen(carol, 'workday-archive')
  await carol.click('close-panel')

  await Promise.all([awaitCached(carol, [estimate]), awaitServiceWorker(carol)])
  link.setMode('down')
  await alice.send('The announcement is ready')
  await carol.page.reload()
  await carol.see('.shell-banner', 'Offline')
  await carol.row(estimate)
  await carol.send('Friday suits me')
  await carol.see('.msg-row.pending', 'Friday suits me')
  link.setMode('up')
  await Promise.all([carol.row('The announcement is ready'), alice.row('Friday suits me')])
  assert.deepEqual([alice, bob, bobsPhone, carol].flatMap((device) => device.errors), [])
})
