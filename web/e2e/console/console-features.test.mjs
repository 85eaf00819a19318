// An administrator turns on search, recording and SIP in the console and uses them, without a shell.
// The browser's media API is its own, with fake devices.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { until } from '../lab/index.ts'
import { closeDialog, play, writePart } from '../recording/library.mjs'
import { Device } from '../messaging/messaging.mjs'
import { dialIn } from '../sip/phone.mjs'
import { needsTool } from '../lab/require.mjs'
import { openNewestRecording, useMenu } from '../recording/video.mjs'

const options = { timeout: 280_000 }
let lab
let ui
let alice
let credential

before(async () => {
  lab = await ConsoleLab.start({ devices: 1 })
  credential = (await lab.run('kms', 'officers', 'add', 'alice', '--single-administrator')).trim() // as in the recovery kit of `sotto setup`
  ui = await lab.signIn()
  alice = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 1000, height: 640 } })
  await alice.signIn()
}, options)

after(() => lab?.stop())

async function turnOn(feature, key) {
  await ui.navigate('features')
  await ui.press(await ui.see(`main a[href="#/settings-${feature}"]`))
  await ui.saveSettings({ [key]: true })
  await ui.press('give-consent')
  await ui.confirm({ credential })
  await ui.see('[data-approval] .badge.good')
  await ui.review(`${feature}-on`)
  await ui.navigate('features')
  await ui.navigate(`settings-${feature}`)
}

const awaitProtection = (protection) => alice.page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached' })
const sumStats = (type, field) => alice.page.evaluate(async (wanted) => [...(await window.sotto.pc.getStats()).values()]
  .reduce((sum, stats) => sum + (stats.type === wanted.type && stats.kind === 'audio' ? stats[wanted.field] ?? 0 : 0), 0), { type, field })

test('search finds a message from before it was turned on', options, async () => {
  await alice.createGroup('Logistics', [])
  await alice.send('We shipped the crates.')
  await alice.row('crates')
  await turnOn('search', 'messaging.content_services')
  await until('the index answers, not the loaded messages', async () => {
    await alice.search('crates', ['crates'])
    return await alice.page.locator('.msg-search-note:empty').count() > 0
  })
})

test('an encrypted meeting is recorded and played', { ...options, skip: needsTool('ffmpeg') }, async () => {
  await turnOn('recording', 'recording.enabled')
  await alice.page.goto(`${lab.server.url}/?camera=off`)
  await alice.click('new')
  await alice.click('join')
  await awaitProtection('encrypted')
  await useMenu(alice, 'record')
  await awaitProtection('connector')
  const start = await sumStats('media-source', 'totalSamplesDuration')
  await until('three seconds are recorded', async () => await sumStats('media-source', 'totalSamplesDuration') > start + 3)
  await useMenu(alice, 'record')
  await awaitProtection('encrypted')
  await openNewestRecording(alice)
  await play(alice.page)
  await closeDialog(alice.page, 'recording-player')
  await alice.page.keyboard.press('Escape')
  await ui.open('audit')
  await ui.fill({ search: administrator.name })
  await ui.rowGone('server.started')
  assert.ok((await (await ui.row('recording.started')).innerText()).includes(administrator.name))
})

test('a telephone calls the meeting, which continued while SIP was turned on', { ...options, skip: needsTool('baresip') }, async (t) => {
  const readParticipant = () => alice.page.evaluate(() => window.sotto.state.me)
  const participant = await readParticipant()
  await turnOn('sip', 'sip.enabled')
  dialIn(t, await alice.page.evaluate(() => window.sotto.state.code))
  await alice.click('admit', await alice.see('.strip.knocks', 'by phone'))
  await awaitProtection('connector')
  await until('the host hears the caller', async () => await sumStats('inbound-rtp', 'totalAudioEnergy') > 0.01)
  assert.equal(await readParticipant(), participant)
  await ui.navigate('calls')
  await ui.row('4155550123')
})

test('shorter retention periods count the recordings and meetings that they delete', { ...options, skip: needsTool('ffmpeg') }, async () => {
  const listRecordings = async () => (await lab.admin('GET', '/admin/v1/recordings')).recordings
  const [{ room }] = await listRecordings()
  for (const days of [3, 4]) writePart(lab.server, room, { started: new Date(Date.now() - days * 86_400_000) })
  await ui.navigate('settings-recording')
  await ui.fill({ 'recording.keep_days': 1 })
  await ui.press('submit')
  await ui.see('dialog[open]', 'Recordings older than one day: 2')
  assert.equal((await listRecordings()).length, 3)
  await ui.confirm()
  await until('the old recordings are deleted', async () => (await listRecordings()).length === 1)
  await ui.navigate('quality-data')
  await ui.fill({ 'history.keep_days': 0 })
  await ui.press('submit')
  await ui.see('dialog[open]', 'Past meetings: 1')
})
