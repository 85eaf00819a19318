// Device selection through the browser's own media API: the full Chromium with three fake devices of each kind.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../../lab/index.ts'

// A blank page of another origin, for the SDK.
const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
const options = { timeout: 120_000 }
const labels = {
  microphone: ['Fake Default Audio Input', 'Fake Audio Input 1', 'Fake Audio Input 2'],
  camera: ['fake_device_0', 'fake_device_1', 'fake_device_2'],
  speaker: ['Fake Default Audio Output', 'Fake Audio Output 1', 'Fake Audio Output 2'],
}
let browser
let ann // changes devices
let ben // receives
let room

before(async () => {
  await server.start()
  browser = await chromium({ devices: 3 })
  ben = await browser.person('Ben', `${server.url}/?lang=en&name=Ben&camera=off`, { viewport: { width: 480, height: 360 } })
  await click(ben, 'new')
  await click(ben, 'join')
  room = await until('Ben joins', () => ben.do(() => window.sotto.state.screen === 'meeting' && window.sotto.state.room))
  ann = await browser.person('Ann', `${server.url}/m/${room}?lang=en&name=Ann`, { viewport: { width: 800, height: 600 } })
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

const click = (person, action) => person.page.click(`[data-action=${action}]:visible`)
const awaitNotice = (text) => ann.page.locator('.notice', { hasText: text }).waitFor()
const awaitEqual = (what, read, expected) => until(what, async () => {
  assert.deepEqual(await read(), expected)
  return true
}, 20_000)

/** Waits until Ann's live tracks come from these devices: the ones she sends or, before the meeting, the ones she captures. */
const awaitDevices = (microphone, camera) => awaitEqual('the open devices', () => ann.do(() => {
  const tracks = window.sotto.pc?.getSenders().map((s) => s.track) ?? Object.values(window.sotto.own)
  return tracks.filter((t) => t?.readyState === 'live' && t.enabled).map((t) => t.label).sort()
}), [labels.microphone[microphone], labels.camera[camera]])

/** Waits until Ben decodes further video frames and receives further audio packets from a participant. */
async function awaitMedia(name) {
  const count = async () => {
    const received = await ben.received()
    return { frames: received[`${name} camera`]?.frames ?? 0, packets: received[`${name} microphone`]?.packets ?? 0 }
  }
  const start = await count()
  await until(`Ben receives ${name}`, async () => {
    const now = await count()
    return now.frames > start.frames + 5 && now.packets > start.packets + 10
  })
}

async function selectInMenu(menu, label) {
  await click(ann, menu)
  await ann.page.getByRole('menuitemradio', { name: label }).click()
}

test('the preview opens the selected devices and remembers them', options, async () => {
  await awaitDevices(0, 0)
  await ann.page.selectOption('#preview-microphone', { label: labels.microphone[1] })
  await ann.page.selectOption('#preview-camera', { label: labels.camera[2] })
  await awaitDevices(1, 2)
  await ann.page.reload()
  await awaitDevices(1, 2)
  await awaitEqual('the lists', () => ann.page.locator('.preview-devices option:checked').allTextContents(), [labels.microphone[1], labels.camera[2], labels.speaker[0]])
})

test('remembered devices that are gone fall back to the defaults', options, async () => {
  await ann.do(() => { for (const kind of ['microphone', 'camera', 'speaker']) localStorage.setItem(`sotto.${kind}`, 'gone') })
  await ann.page.reload()
  await awaitDevices(0, 0)
  assert.equal(await ann.page.locator('.problem:visible, .notice').count(), 0)
})

// Row C11.
test('devices change during a meeting', options, async () => {
  await click(ann, 'join')
  await awaitMedia('Ann')
  await selectInMenu('microphones', labels.microphone[2])
  await selectInMenu('cameras', labels.camera[1])
  await awaitDevices(2, 1)
  await click(ann, 'more')
  await click(ann, 'switch-camera')
  await awaitDevices(2, 2)
  await awaitMedia('Ann')
})

test('selecting the current device closes it and opens it again', options, async () => {
  await ann.do(() => {
    const { microphone } = window.sotto.own
    const { mediaDevices } = navigator
    mediaDevices.getUserMedia = (constraints) => {
      window.stateAtRequest = microphone.readyState
      delete mediaDevices.getUserMedia
      return mediaDevices.getUserMedia(constraints)
    }
  })
  await selectInMenu('microphones', labels.microphone[2])
  assert.equal(await until('the microphone is requested', () => ann.do(() => window.stateAtRequest)), 'ended')
  await awaitDevices(2, 2)
  await awaitMedia('Ann')
})

test('a device that cannot be opened is reported, and the current one stays', options, async () => {
  await selectInMenu('microphones', labels.speaker[1])
  const readSpeakers = () => ann.do(() => [...document.querySelectorAll('audio')].map((sink) => window.sotto.state.devices.speaker.find((d) => d.id === sink.sinkId)?.label))
  await awaitEqual('the speaker', readSpeakers, [labels.speaker[1]])
  for (const kind of ['microphone', 'camera', 'speaker']) {
    await Promise.all([ann.do((k) => window.sotto.chooseDevice(k, 'gone'), kind), awaitNotice(`The selected ${kind} could not be opened. Still using the current ${kind}.`)])
  }
  await awaitDevices(2, 2)
  assert.deepEqual(await readSpeakers(), [labels.speaker[1]])
  await awaitMedia('Ann')
})

test('an unplugged microphone is replaced by the default', options, async () => {
  // Fake devices cannot be unplugged: this invalidates the ID and ends the track as the browser would.
  await ann.do(() => {
    const track = window.sotto.own.microphone
    localStorage.setItem('sotto.microphone', 'gone')
    track.stop()
    track.dispatchEvent(new Event('ended'))
  })
  await awaitNotice('The microphone was disconnected. Using another microphone.')
  await awaitDevices(0, 2)
  await awaitMedia('Ann')
})

test('the SDK switches devices and reports one that cannot be opened', options, async () => {
  const { token } = await ben.do(async (id) => {
    const response = await fetch(`/api/v1/meetings/${id}/token`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' })
    return response.json()
  }, room)
  await ann.page.goto(siteOrigin)
  const problems = await ann.do(async ([joinOptions, wanted]) => {
    const { join } = await import(`${joinOptions.server}/sdk/v1/sotto.js`)
    const meeting = await join(joinOptions)
    await Promise.all([meeting.set('microphone', true), meeting.set('camera', true)])
    const events = []
    meeting.on('problem', (problem) => events.push(problem))
    // The SDK does not expose its microphone track, so the senders are observed.
    const senders = new Set()
    const { replaceTrack } = RTCRtpSender.prototype
    RTCRtpSender.prototype.replaceTrack = function (track) {
      senders.add(this)
      return replaceTrack.call(this, track)
    }
    const devices = await meeting.devices()
    for (const kind of ['microphone', 'camera', 'speaker']) await meeting.use(kind, devices[kind].find((d) => d.label === wanted[kind][2]))
    await meeting.use('camera', { id: 'gone' })
    window.readDevices = () => [
      ...[...senders].map((s) => s.track.label),
      ...new Set([...document.querySelectorAll('audio')].map((sink) => devices.speaker.find((d) => d.id === sink.sinkId)?.label)),
    ]
    return events
  }, [{ server: server.url, token, name: 'SDK' }, labels])
  await awaitEqual('the open devices', () => ann.do(() => window.readDevices()), [labels.microphone[2], labels.camera[2], labels.speaker[2]])
  assert.deepEqual(problems, [{ source: 'camera', problem: 'missing' }])
  await awaitMedia('SDK')
})
