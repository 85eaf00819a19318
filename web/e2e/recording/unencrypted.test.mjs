// A recording made without the connector is posted to its call's space, and has a title, a player, shares and deletion.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { hangUp, playCallRecording, startCall } from '../messaging/calls.mjs'
import { agree } from '../core/e2ee/consent.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { call, closeDialog, openList, play, runSql, seek } from './library.mjs'
import { checkScreen, laptop, phone, press } from '../core/meetings/meetingui.mjs'
import { Device } from '../messaging/messaging.mjs'

const server = new Server('[recording]\nenabled = true\n')
const options = { timeout: 280_000 }
const title = '週次定例 <b>'
let browser, alice, bob, id, room

const request = async ({ page }, action, body = {}) => (await call(page, 'POST', `/api/v1/library/${id}/${action}`, body)).status
const list = async ({ page }, shared = true) => (await call(page, 'POST', '/api/v1/recordings', { owned: true, shared })).recordings
const readSource = ({ page }) => page.getAttribute('dialog video', 'src')
const fetchRange = ({ page }, url) => page.evaluate(async (u) => (await fetch(u, { headers: { range: 'bytes=0-9' } })).status, url)

async function record(device) {
  await press(device, 'more', 'record')
  await agree(device)
  await device.page.waitForFunction(() => window.sotto.state.recording.active && Date.now() - window.sotto.state.recording.since > 3000)
  await press(device, 'more', 'record')
}

async function shareWithBob() {
  await alice.click('share')
  await alice.page.fill('#recording-address', bob.email)
  await alice.click('confirm')
  await alice.see('.recording-readers', bob.name)
  await closeDialog(alice.page, 'recording-share')
  await bob.see('.recordings li', 'Shared by Alice Moreau')
}

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, '/?camera=off', { viewport: laptop })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await bob.page.goto('about:blank') // he misses the call
  await alice.page.click('.shell-nav a[href^="/messages"]')
  await alice.createGroup('Launch', ['Bob'])
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual([alice, bob].flatMap((device) => device.errors), [])
})

test('the owner plays and renames it', options, async () => {
  await startCall(alice)
  await record(alice)
  await openList(alice.page) // no card is shown, so Play has the video made
  await hangUp(alice)
  await alice.see('.recordings li', 'Stored unencrypted');
  [{ id, room }] = await list(alice)
  await alice.click('play')
  await alice.see('dialog', 'is making the video')
  await alice.page.waitForFunction(() => document.querySelector('dialog video').currentTime > 0, null, { timeout: 150_000 })
  await seek(alice.page, 1.5)
  await closeDialog(alice.page, 'recording-player')
  await alice.click('rename')
  await alice.page.fill('#recording-title', title)
  await alice.click('confirm')
  await alice.see('.recordings strong', title)
  for (const bad of ['あ'.repeat(201), 'a\0']) assert.equal(await request(alice, 'rename', { title: bad }), 400)
  await alice.page.setViewportSize(phone)
  await checkScreen(alice, 'unencrypted-owner')
})

test('it plays in the space, until the owner ends that', options, async () => {
  await bob.page.goto(`${server.url}/messages`)
  await bob.openSpace('Launch')
  assert.deepEqual(await list(bob), [])
  await playCallRecording(bob)
  assert.equal(await bob.page.locator('[data-recording]').count(), 1)
  const url = await readSource(bob)
  assert.deepEqual([await fetchRange(bob, url), await fetchRange(bob, url.split('?')[0])], [206, 401])
  await alice.see('.recordings li', 'Posted in a space')
  await press(alice, 'share', 'unpost')
  await alice.see('dialog', 'Only you can play')
  await closeDialog(alice.page, 'recording-share')
  assert.deepEqual([await fetchRange(bob, url), await request(bob, 'open')], [404, 404])
  await bob.page.reload()
  await bob.see('[data-recording=gone]')
})

test('a colleague plays and downloads it while it is shared, and cannot change it', options, async () => {
  await openList(bob.page)
  await shareWithBob()
  await checkScreen(bob, 'unencrypted-shared')
  const [shared] = await list(bob)
  assert.deepEqual([shared.title, shared.videoUrl, shared.archiveUrl, JSON.stringify(shared).includes(room)], [title, '', '', false])
  assert.deepEqual(await list(bob, false), [])
  const bodies = { rename: {}, share: { account: 'other' }, unshare: { account: 'other' }, unpost: {}, transfer: { to: 'other' }, delete: {} }
  for (const [action, body] of Object.entries(bodies)) assert.equal(await request(bob, action, body), 404, action)
  const [file] = await Promise.all([bob.page.waitForEvent('download'), bob.click('download-video')])
  assert.equal(readFileSync(await file.path()).length, shared.video.bytes)
  await play(bob.page)
  const url = await readSource(bob)
  await closeDialog(bob.page, 'recording-player')
  await press(alice, 'share', 'unshare')
  await bob.see('.help', 'You have no recordings')
  assert.equal(await fetchRange(bob, url), 404)
  await closeDialog(alice.page, 'recording-share')

  await shareWithBob()
  await press(bob, 'leave-recording', 'confirm')
  await bob.see('.help', 'You have no recordings')
})

test('a deletion removes its files, its title and its shares', options, async () => {
  await shareWithBob()
  await press(alice, 'delete', 'confirm')
  await Promise.all([alice, bob].map((device) => device.see('.help', 'You have no recordings')))
  assert.deepEqual(runSql(server, 'SELECT title FROM rec_keyless UNION SELECT entry FROM rec_share'), [])
  await until('the directory is removed', () => !readdirSync(join(server.data, 'recordings')).includes(id))
})
