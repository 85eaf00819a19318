// The captions of a recorded call become its transcript (row N14).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveConnector, officerFlags } from '../core/e2ee/approval.mjs'
import { answerCall, hangUp, playCallRecording, startCall } from '../messaging/calls.mjs'
import { captionOwnSpeech, emitResult, installSpeechModel, prepareForLoad, seeCaption, speak } from './captions.mjs'
import { agree } from '../core/e2ee/consent.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { call } from '../recording/library.mjs'
import { checkScreen, laptop, phone, press } from '../core/meetings/meetingui.mjs'
import { Device } from '../messaging/messaging.mjs'
import { runCtl } from '../identity/policylab.mjs'
import { contentsOf, search } from '../lab/secrets.mjs'

const server = new Server('[recording]\nenabled = true\n')
const renderMs = 240_000 // ffmpeg has a low priority, so other tests delay it
const options = { timeout: 2 * renderMs }
const camera = { width: 160, height: 90, fps: 2 } // a call turns it on, and a larger one starves the pages on a busy machine
const sentence = 'Quokkas cost <b>3</b> --> 4 & more'
let browser, alice, bob

const readState = ({ page }) => page.evaluate(() => window.sotto.state)
// Quicker than the dialog, and every second of a recording must be encoded.
const leave = ({ page }) => page.evaluate(() => window.sotto.leave())
const listFiles = () => readdirSync(join(server.data, 'recordings'), { recursive: true }).filter((name) => name.endsWith('transcript.jsonl'))
const readLines = () => listFiles().flatMap((name) => readFileSync(join(server.data, 'recordings', name), 'utf8').trim().split('\n').map((line) => JSON.parse(line)))
const awaitFileKey = () => until('the connector has the file key', async () => (await call(alice.page, 'POST', '/api/v1/library', {})).entries.some(({ state }) => state === 'recording'))
const recordFor = (ms) => until('the recording runs', async () => {
  const { active, since } = (await readState(bob)).recording
  return active && Date.now() - since > ms
})

async function playRecording(device) {
  await device.page.waitForSelector('[data-recording=ready]', { timeout: renderMs })
  await playCallRecording(device)
}

async function deleteRecording() {
  const [id] = listFiles()[0].split('/')
  await until('the recording is deleted', async () => (await call(alice.page, 'POST', `/api/v1/library/${id}/delete`, {})).status === 200)
  await until('its files are gone', () => listFiles().length === 0)
}

before(async () => {
  [browser] = await Promise.all([chromium({ more: ['--ignore-certificate-errors'] }), server.start()]);
  [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name, '/', { viewport: laptop, ...camera })))
  await Promise.all([alice, bob].map(prepareForLoad))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('.shell-nav a[href="/messages"]')))
  await alice.createGroup('Launch', ['Bob'])
  await bob.openSpace('Launch')
  await Promise.all([alice, bob].map(installSpeechModel))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
  assert.deepEqual([alice, bob].flatMap((device) => device.errors), [])
})

test('an unencrypted recording has the captions from its start on', options, async () => {
  await startCall(alice)
  await answerCall(bob)
  await press(alice, 'more', 'captions')
  await bob.see('[data-hint="captions.wanted"]')
  await Promise.all([alice, bob].map(captionOwnSpeech))
  await speak(bob, 'Off the record', false)
  await seeCaption(alice, 'Bob Ito', 'Off the record')
  await press(alice, 'more', 'record')
  await agree(alice, bob)
  await recordFor(2000)
  await speak(bob, 'On the record')
  await seeCaption(alice, 'Bob Ito', 'On the record')
  await Promise.all([alice, bob].map(leave))
  await playRecording(bob)
  await bob.see('.transcript')
  assert.deepEqual(await bob.page.locator('.transcript [lang]').allTextContents(), ['On the record'])
  await press(bob, 'close', 'open-thread')
  await bob.see('.call-chat', 'On the record')
  await deleteRecording()
  await bob.page.locator('.call-chat').waitFor({ state: 'detached' })
})

test('an encrypted transcript outlasts its host, plays, downloads, is found and is deleted (N14)', options, async () => {
  await approveConnector(server, 'recorder', join(server.data, 'recorder/service.key'))
  for (const officer of officerFlags(server)) execFileSync(server.binary, ['content', 'enable', 'search', officer, '-config', server.config, '-data', server.data])
  await bob.page.goto(`${server.url}/messages`)
  await bob.openSpace('Launch')
  await startCall(alice)
  await answerCall(bob)
  await press(alice, 'more', 'record')
  await Promise.all([recordFor(2000), awaitFileKey()])
  await speak(alice, sentence)
  await until('the caption is stored', () => readLines().length === 1)
  await leave(alice)
  await alice.see('[data-recording=recording]')
  await alice.page.goto('about:blank') // which leaves the copy to Bob's browser
  await speak(bob, '予算は来週決めます')
  await until('the caption is stored', () => readLines().length === 2)
  await leave(bob)

  await playRecording(bob)
  await (await bob.see('.transcript li', sentence)).click()
  await until('the video shows the cue', () => bob.page.$eval('.recording-view video', (video, text) => {
    video.pause()
    return video.currentTime >= 2 && video.textTracks[0].cues[0].getCueAsHTML().textContent === text
  }, `Alice Moreau: ${sentence}`))
  await checkScreen(bob, 'transcript')
  const [download] = await Promise.all([bob.page.waitForEvent('download'), bob.click('download-transcript')])
  const subtitles = String(execFileSync('ffmpeg', ['-v', 'error', '-i', await download.path(), '-c:s', 'text', '-f', 'srt', '-']))
  assert.ok(subtitles.includes(sentence) && subtitles.includes('予算は来週決めます'), subtitles)
  await bob.page.setViewportSize(phone)
  await bob.page.fill('.transcript input', 'ＢＯＢ')
  assert.deepEqual(await bob.page.locator('.transcript [lang]').allTextContents(), ['予算は来週決めます'])
  await checkScreen(bob, 'transcript-phone')
  await bob.page.setViewportSize(laptop)
  await bob.click('close')

  await bob.search('quokkas', ['Quokkas'])
  await alice.page.goto(`${server.url}/messages`)
  await alice.openSpace('Launch')
  assert.deepEqual(search(contentsOf(server, [server.child.pid]), { caption: [Buffer.from('Quokkas '), Buffer.from('予算は来週')] }), [])
  assert.equal(await server.metric('sotto_transcripts_lost_captions_total'), 0)
  assert.deepEqual(readLines().map(({ user }) => user), await Promise.all([alice, bob].map(({ page }) => page.evaluate(() => window.sotto.account.state.user.id))))
  const [{ id }] = (await call(alice.page, 'POST', '/api/v1/library', {})).entries
  const forOtherCard = await call(bob.page, 'POST', `/api/v1/library/${id}/transcript`, { space: id, message: 'other' })
  assert.deepEqual([forOtherCard.status, forOtherCard.posted], [200, undefined])
  await call(alice.page, 'POST', `/api/v1/library/${id}/unpost`, {})
  assert.equal((await call(bob.page, 'POST', `/api/v1/library/${id}/transcript`, {})).status, 404)
  await bob.search('quokkas', [])
  await deleteRecording()
})

test('a transcript continues on another process, and the organization’s switch stops captions', options, async () => {
  await startCall(alice)
  await answerCall(bob)
  await press(alice, 'more', 'record')
  await Promise.all([recordFor(2000), awaitFileKey()])
  await alice.page.evaluate(() => window.sotto.captions('*'))
  await speak(bob, 'First part')
  await until('the caption is stored', () => readLines().length === 1)
  await runCtl(server, 'node', 'upgrade')
  await until('the second part has a caption', async () => await speak(bob, 'Second part') && readLines().filter(({ sealed }) => sealed).length > 1)
  await press(alice, 'more', 'record')
  await runCtl(server, 'features', 'set', 'captions=off')
  await until('the recognizer stops', async () => !await emitResult(bob, 'Refused'))
  await bob.see('.notice', 'does not allow')
  await Promise.all([hangUp(alice), hangUp(bob)])
  await alice.page.click('.shell-nav a[href="/recordings"]')
  await alice.page.click('[data-action=play]', { timeout: renderMs })
  await alice.see('.transcript li', 'First part')
  await alice.see('.transcript li', 'Second part')
})

test('deleting the card of a recording deletes the copy of its transcript', options, async () => {
  await bob.search('first', ['First'])
  await alice.page.goto(`${server.url}/messages`)
  await alice.openSpace('Launch')
  await alice.see('[data-recording=ready]')
  await alice.act('Play', 'message-menu', 'delete', 'confirm')
  for (const { name, page } of [alice, bob]) await until(`the page of ${name} has no copy`, async () => !(await page.textContent('body')).includes('First part'))
  await bob.search('first', [])
})
