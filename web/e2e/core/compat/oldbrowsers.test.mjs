// Encrypted meetings in the oldest supported browsers: old Firefox, and a Chromium from which newer features are hidden.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { agree } from '../e2ee/consent.mjs'
import { floorScript } from './floor.mjs'
import { chromium, firefox, link, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { press } from '../meetings/meetingui.mjs'
import { Device } from '../../messaging/messaging.mjs'
import { needsTool, toolPath } from '../../lab/require.mjs'
import { tapWith } from '../../lab/secrets.mjs'
import { copyViewerLink, watches } from '../e2ee/viewers.mjs'
import { expectSameDrawing, openMeetingBoard, useTool } from '../../whiteboard/whiteboard.mjs'

const server = new Server()
const timeout = 300_000
const small = { width: 320, height: 180 }
let cr

before(async () => {
  [cr] = await Promise.all([chromium(), server.start()])
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

/** In the frame worker. */
function hideCodec() {
  for (const { prototype } of [RTCEncodedAudioFrame, RTCEncodedVideoFrame]) {
    const { getMetadata } = prototype
    prototype.getMetadata = function () {
      return { synchronizationSource: getMetadata.call(this).synchronizationSource }
    }
  }
}

/** In the frame worker. */
function reportUnknownCodec() {
  for (const { prototype } of [RTCEncodedAudioFrame, RTCEncodedVideoFrame]) prototype.getMetadata = () => ({ mimeType: 'video/unknown' })
}

/** Without a sound card, old Firefox starts no AudioContext, so it measures a tone in a recording. */
function listenByRecording() {
  window.lab.loudest = async (stream) => {
    const recorder = new MediaRecorder(stream)
    recorder.start()
    setTimeout(() => recorder.stop(), 1000)
    const { data } = await new Promise((resolve) => { recorder.ondataavailable = resolve })
    const audio = await new OfflineAudioContext(1, 1, 48_000).decodeAudioData(await data.arrayBuffer())
    const samples = audio.getChannelData(0).subarray(-14_400, -2400) // a quarter of a second
    return 4 * samples.filter((sample, i) => sample >= 0 && samples[i - 1] < 0).length
  }
}

/** For the same reason, it sends the tone of its own fake microphone. */
async function useNativeMicrophone() {
  delete navigator.mediaDevices.getUserMedia
  await window.sotto.chooseDevice('microphone', '')
}

/** Opens a meeting as Ann, and returns her with a function by which others join. */
async function openMeeting(t, query = '') {
  const ann = await cr.person('Ann', `${server.url}/?lang=en&name=Ann${query}`, { tone: 523, hue: 200, ...small })
  t.after(() => ann.close())
  const room = await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
    return window.sotto.state.room
  })
  const join = (browser, name, more, options) => browser.person(name, link(server, room, name, more), { tone: 784, hue: 30, ...small, ...options })
  return { ann, join }
}

const awaitDecoding = (viewer, track, codec) => until(`${viewer.name} decodes ${track} as ${codec}`, async () => {
  const received = (await viewer.received())[track]
  return received?.frames > 5 && received.codec === codec
})

async function checkMedia(ann, bob) {
  await Promise.all([ann.seesAndHears([bob]), bob.seesAndHears([ann])])
  for (const person of [ann, bob]) assert.deepEqual((await person.encryption()).alarmCounts, {})
}

const awaitFrameTest = (person) => until('the self-test ends', () => person.do(() => sessionStorage.getItem('sotto.frameTest')))

// Version 128 lacks Curve25519. Version 140 has it, but cannot export all of its keys.
for (const version of [128, 140]) {
  test(`Firefox ESR ${version} passes the self-test, and keeps its media when encryption is turned off`, { timeout, skip: needsTool(`firefox${version}`) }, async (t) => {
    const old = await firefox({ executable: toolPath(`firefox${version}`) })
    const { ann } = await openMeeting(t)
    t.after(() => old.close())
    const preview = `${server.url}/m/${await ann.do(() => window.sotto.state.room)}?name=Bob&lang=en`
    const bob = await old.person('Bob', preview, { tone: 784, hue: 30, ...small, frameTest: true })
    assert.equal(await awaitFrameTest(bob), 'passed')
    await bob.do(() => window.sotto.join())
    await sameSecurityCode([ann, bob])
    await ann.do(() => window.sotto.setEncryption('off'))
    await agree(ann, bob)
    for (const [viewer, track] of [[ann, 'Bob camera'], [bob, 'Ann camera']]) {
      const countFrames = async () => (await viewer.received())[track]?.frames ?? 0
      const earlier = await countFrames()
      await until(`${viewer.name} decodes ${track}`, async () => await countFrames() > earlier + 30)
    }
  })

  test(`Firefox ESR ${version} takes part in an encrypted meeting, shares its screen, and plays a viewer link`, { timeout, skip: needsTool(`firefox${version}`) }, async (t) => {
    const old = await firefox({ executable: toolPath(`firefox${version}`), prefs: { 'media.navigator.audio.fake_frequency': 784 } })
    const { ann, join } = await openMeeting(t, '&codec=vp9')
    t.after(() => old.close())
    const bob = await join(old, 'Bob', '')
    assert.ok((await bob.do(() => navigator.userAgent)).includes(`Firefox/${version}.`))
    await sameSecurityCode([ann, bob])
    // Only the commit that removes a member has a path.
    const cy = await join(cr, 'Cy', '&camera=off&microphone=off')
    await sameSecurityCode([ann, bob, cy])
    await cy.do(() => window.sotto.leave())
    await sameSecurityCode([ann, bob])
    await cy.close()
    await bob.do(listenByRecording)
    await bob.do(useNativeMicrophone)
    await checkMedia(ann, bob)
    await bob.do(() => window.sotto.screen(true))
    await awaitDecoding(ann, 'Bob screen', 'vp8')
    await bob.close()

    // A viewer makes the offer, so its payload types are not those of the node.
    const viewer = await old.person('Viewer', await copyViewerLink(ann), {})
    await viewer.do(listenByRecording)
    await watches(viewer, [ann])
  })
}

test('a browser that names neither codec nor payload type sends and receives every codec', { timeout }, async (t) => {
  const { ann, join } = await openMeeting(t)
  const bob = await join(cr, 'Bob', '', { prepare: tapWith(hideCodec) })
  t.after(() => bob.close())
  await sameSecurityCode([ann, bob])
  await checkMedia(ann, bob)
  await ann.do(() => window.sotto.camera(false))
  // Each newcomer takes over a slot that has carried another codec.
  for (const codec of ['h264', 'vp9', 'av1']) {
    const other = await join(cr, codec, `&codec=${codec}&microphone=off`, { prepare: tapWith(hideCodec) })
    await Promise.all([ann, bob].map((viewer) => awaitDecoding(viewer, `${codec} camera`, codec)))
    await other.close()
  }
  assert.deepEqual((await bob.encryption()).alarmCounts, {})
})

test('a browser whose frames are all dropped says so, and nobody blames the network', { timeout }, async (t) => {
  const { ann, join } = await openMeeting(t)
  const bob = await join(cr, 'Bob', '', { prepare: tapWith(reportUnknownCodec) })
  t.after(() => bob.close())
  await Promise.all([
    bob.meets('body', 'This browser cannot encrypt your audio'),
    bob.meets('body', 'This browser cannot encrypt your video'),
    bob.meets('.tile-away', 'This video arrives but cannot be decrypted'),
  ])
  await until('Ann sees that Bob sends nothing', () => ann.do(() => window.sotto.roster.find((p) => p.name === 'Bob').tracks.every((track) => track.muted)))
  for (const { page } of [ann, bob]) assert.equal(await page.getByText('slow connection').count(), 0)
})

test('the preview warns if real frames do not pass the encryption', { timeout }, async () => {
  for (const [prepare, result, text] of [[undefined, 'passed', 'Encrypted on your device'], [tapWith(reportUnknownCodec), 'failed', 'cannot send or play']]) {
    const ann = await cr.person('Ann', `${server.url}/?lang=en&name=Ann`, { tone: 523, hue: 200, ...small, frameTest: true, prepare })
    await ann.page.click('[data-action=new]')
    assert.equal(await awaitFrameTest(ann), result)
    await ann.meets('.room-encryption', text)
    await ann.close()
  }
})

test('a browser with none of the features that have a fallback exchanges messages and meets with encryption', { timeout }, async (t) => {
  const errors = []
  const prepare = (page) => page.on('pageerror', (error) => errors.push(error.message)).addInitScript(floorScript)
  const { ann, join } = await openMeeting(t)
  const bob = await join(cr, 'Bob', '', { prepare })
  await sameSecurityCode([ann, bob])
  await checkMedia(ann, bob)
  await bob.page.waitForSelector('.tile.live[aria-label=Ann]')
  for (const [person, count] of [[ann, 1], [bob, 0]]) {
    await press(person, 'camera', 'more')
    await person.page.waitForSelector('.menu:visible')
    for (const action of ['aside', 'screen']) assert.equal(await person.page.locator(`[data-action=${action}]`).count(), count, action)
    await press(person, 'settings')
    await person.page.waitForSelector('#settings-microphone')
    assert.equal(await person.page.locator('#settings-speaker').count(), count)
    await person.page.keyboard.press('Escape')
    await openMeetingBoard(person)
  }
  await useTool(bob, 'pen', [-40, -40], [0, 20], [40, -40])
  await expectSameDrawing([ann, bob], 'pen')
  await Promise.all([ann.close(), bob.close()])

  const alice = await Device.open(cr, server, 'Alice Moreau', '/', { prepare })
  await alice.claim(server)
  await alice.page.click('a[href="/messages"]')
  await alice.createGroup('Notes', [])
  await alice.attach({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('Monday') })
  await alice.sendFiles(1, 'The plan')
  assert.equal(String((await alice.download('plan.txt')).content), 'Monday')

  // Without a badge on the icon, the title still counts.
  const carol = await Device.open(cr, server, 'Carol Ito')
  await carol.signUp(await alice.invite(carol.email))
  await carol.page.click('a[href="/messages"]')
  await carol.createGroup('Plans', ['Alice'])
  await carol.send('Tuesday')
  await until('the title has the count', async () => (await alice.page.title()).startsWith('(1)'))
  assert.deepEqual(errors, [])
})
