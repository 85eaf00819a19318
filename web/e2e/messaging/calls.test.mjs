// Ringing, answering and missing calls, with the browser's own media and audio APIs (row N14).
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { answerCall, hangUp, inCall, listenForSounds, outOfCall, prompt, startCall, stopsRinging } from './calls.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { checkScreen, laptop, phone as small } from '../core/meetings/meetingui.mjs'
import { Device } from './messaging.mjs'
import { selected, unless } from '../suites.mjs'

const server = new Server()
const options = { timeout: 180_000, skip: selected('timing') && 'runs with SOTTO_SUITE=client' }
const badge = '.shell-nav a[href="/calls"] .shell-badge'
let browser, alice, bob, phone // the phone is Bob's

const visit = ({ page }, path) => page.click(`.shell-nav a[href="${path}"]`)

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, '/?camera=off', { viewport: laptop })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await visit(alice, '/messages')
  await alice.createGroup('Launch', ['Bob'])
  await alice.click('new-conversation')
  await alice.click('new-direct', alice.page.locator('.menu'))
  await alice.pickPerson('Bob', 'Bob')
  await alice.see('.msg-who h2', 'Bob Ito')
  phone = await Device.open(browser, server, 'Bob Ito', '/messages?camera=off', { viewport: small, locale: 'ja-JP', scheme: 'dark' })
  await phone.signIn()
  await phone.see('.msg-space', 'Launch')
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual([alice, bob, phone].flatMap((device) => device.errors), [])
})

test('a call rings on all devices, and answering on one stops the others', options, async () => {
  const [ringback, ring] = await Promise.all([alice, bob].map(listenForSounds))
  await alice.send('Do you have a minute?')
  await until('the message has a sound', () => ring.notes === 2)
  await startCall(alice)
  await Promise.all([bob.see(prompt, 'Alice Moreau'), phone.see(prompt, '着信中'), alice.see('.call-progress', 'Calling Bob Ito')])
  await until('both sides hear the call', () => ring.notes > 2 && ringback.notes > 0)
  await bob.page.keyboard.press('Enter') // typing must not answer
  await Promise.all([checkScreen(phone, 'call-incoming-phone'), checkScreen(alice, 'call-outgoing')])
  assert.ok(await bob.page.isVisible(prompt))
  await answerCall(phone)
  await stopsRinging(bob)
  await until('the sounds end', () => ring.playing.size + ringback.playing.size === 0)
  await visit(bob, '/messages')
  await bob.openSpace('Alice Moreau')
  await bob.see('[data-call=active]', 'Alice Moreau and Bob Ito')

  await phone.page.reload()
  await alice.see('.call-progress', 'Waiting for Bob Ito')
  await phone.click('join')
  await inCall(phone, 2)
  await hangUp(phone)
  await phone.page.goto(`${server.url}/messages?camera=off`)
  await outOfCall(alice)
  await Promise.all([alice, bob].map((device) => device.see('[data-call=ended]', /\d+ s · Alice Moreau and Bob Ito/)))
})

test('of two tabs, one plays the ringtone', options, async () => {
  const tab = { page: await bob.page.context().newPage() }
  await tab.page.goto(`${server.url}/calls`)
  await tab.page.waitForSelector('.calls li')
  const [first, second] = await Promise.all([bob, tab].map(listenForSounds))
  await startCall(alice)
  await Promise.all([bob, tab].map(({ page }) => page.waitForSelector(prompt)))
  let [together, samples] = [0, 0]
  const before = first.notes + second.notes
  await until('the ringtone has repeated', () => {
    samples++
    if (first.playing.size > 0 && second.playing.size > 0) together++
    return first.notes + second.notes >= before + 12
  })
  assert.ok(together < samples / 2, 'the tabs overlap only while one closes its output')
  await tab.page.click('[data-action=decline-call]')
  await Promise.all([stopsRinging(bob), outOfCall(alice)])
  await tab.page.close()
})

test('the caller learns that a call was declined, and sounds can be turned off', options, async () => {
  await bob.click('account-menu')
  await bob.click('sounds')
  const heard = await listenForSounds(bob)
  await startCall(alice)
  await phone.see(prompt)
  await bob.click('decline-call')
  await Promise.all([stopsRinging(phone), alice.see('.notice', 'Bob Ito declined'), outOfCall(alice)])
  await alice.page.locator('[data-call=declined]').nth(1).waitFor()
  assert.equal(heard.notes, 0)
})

test('a cancelled call is missed, and can be returned from the list of calls', options, async () => {
  await startCall(alice)
  await phone.page.reload()
  await phone.see(prompt)
  await hangUp(alice)
  await Promise.all([bob.see('[data-call=missed]'), bob.see(badge, '1'), phone.see(badge, '1'), alice.see('[data-call=unanswered]')])
  await checkScreen(bob, 'call-cards')
  await visit(phone, '/calls')
  await bob.page.locator(badge).waitFor({ state: 'hidden' })
  assert.deepEqual(await phone.page.$$eval('.calls li', (rows) => rows.map((row) => row.dataset.call)), ['missed', 'declined', 'declined', 'ended'])
  await checkScreen(phone, 'calls-phone')
  await phone.click('call-back')
  await alice.see(prompt, 'Bob Ito')
})

test('the ringing stops when the caller’s tab is gone', options, async () => {
  await phone.page.close()
  await stopsRinging(alice)
  await alice.see('[data-call=missed]')
})

test('two people who call each other get one call', options, async () => {
  await Promise.all([alice, bob].map((device) => device.openSpace('Launch')))
  // A pointer could not reach the button once the other's call rings.
  await Promise.all([alice, bob].map(({ page }) => page.dispatchEvent('[data-action=start-meeting]', 'click')))
  await Promise.all([inCall(alice, 2), inCall(bob, 2)])
  await hangUp(alice)
  await alice.see('[data-call=active] .help', /^Bob Ito$/)
  assert.equal(await alice.page.locator('.call-card').count(), 1)
})

test('answering during a meeting leaves that meeting', options, async () => {
  await alice.openSpace('Bob Ito')
  await startCall(alice)
  await bob.see(prompt, 'Answering leaves your current meeting')
  await checkScreen(bob, 'call-incoming')
  await answerCall(bob)
  await hangUp(alice)
  await bob.see('.msg-who h2', 'Launch')
  await bob.see('[data-call=ended]')
})

test('do not disturb keeps a call from ringing', options, async () => {
  await bob.openSpace('Alice Moreau')
  await bob.click('account-menu')
  await bob.click('set-status')
  await bob.page.selectOption('dialog select', { index: 1 })
  await bob.page.click('dialog [type=submit]')
  await alice.see('.msg-who', 'Do not disturb')
  await startCall(alice)
  await Promise.all([alice.see('.call-progress', 'Do not disturb is on for Bob Ito'), bob.see('[data-call=ringing]')])
  assert.equal(await bob.page.locator(prompt).count(), 0)
  await hangUp(alice)
  await bob.see(badge, '1')
})

test('the time from the click until a call rings', { timeout: 240_000, skip: unless('timing') }, async (t) => {
  const delays = []
  for (let i = 0; i < 9; i++) {
    await alice.page.evaluate(() => addEventListener('click', () => { window.clickedAt = Date.now() }, { capture: true, once: true }))
    await bob.page.evaluate((selector) => new MutationObserver((_, observer) => {
      if (!document.querySelector(selector)) return
      window.rangAt = Date.now()
      observer.disconnect()
    }).observe(document.body, { childList: true, subtree: true }), prompt)
    await alice.click('start-meeting')
    await bob.click('decline-call')
    delays.push(await bob.page.evaluate(() => window.rangAt) - await alice.page.evaluate(() => window.clickedAt))
    await alice.page.locator('[data-call=declined]').nth(i).waitFor()
  }
  t.diagnostic(`from the click to the prompt: ${delays.join(', ')} ms`)
  assert.ok(delays.every((delay) => delay > 0), 'every call rings after its click')
})
