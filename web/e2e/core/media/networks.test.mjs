// A viewer behind a shaped link: a change of address, a stall, a quiet meeting, and a link too slow for a screen.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium, link, pictures, until } from '../../lab/index.ts'
import { startLab } from '../../quality/calls.mjs'

const timeout = 180_000
const good = { Delay: 25 }
let lab

before(async () => { lab = await startLab() }, { timeout })
after(() => lab?.close())

async function startCall(t, options = {}) {
  await lab.access.shape(good)
  const call = await lab.call('sotto', options)
  t.after(call.close)
  return call
}

const listEvents = async (viewer, pattern) => (await viewer.state()).log.flatMap((line) => pattern.exec(line)?.[0] ?? [])
const countFrames = async (viewer) => (await viewer.received())['Ann camera'].frames

test("a change of address is repaired before the browser's ICE notices it", { timeout }, async (t) => {
  const { viewer } = await startCall(t)
  await sleep(1500)
  lab.access.changeAddress()
  await until('ICE restarts', async () => (await listEvents(viewer, /ask for ICE restart/)).length > 0)
  const frames = await countFrames(viewer)
  await until('video returns', async () => await countFrames(viewer) > frames + 48)
  assert.deepEqual(await listEvents(viewer, /ice disconnected|signaling resumed|ask for ICE restart|session lost/), ['signaling resumed', 'ask for ICE restart'])
})

test('neither a stall nor a quiet meeting restarts ICE', { timeout }, async (t) => {
  const { sender, viewer } = await startCall(t)
  await lab.access.shape({ ...good, Stall: 1500, StallPeriod: 4000 }, { ...good, Stall: 1500, StallPeriod: 4000 })
  await sleep(8000)
  await lab.access.shape(good)
  await sender.do(() => Promise.all([window.sotto.camera(false), window.sotto.microphone(false)]))
  await sleep(6000)
  assert.deepEqual(await listEvents(viewer, /ask for ICE restart/), [])
})

test("the join uses the preview's socket, of which the room learns nothing", { timeout }, async () => {
  const room = lab.openRoom()
  const sockets = []
  const prepare = (page) => page.on('websocket', (socket) => {
    const sent = sockets[sockets.push([]) - 1]
    socket.on('framesent', ({ payload }) => sent.push(JSON.parse(payload).type))
  })
  const bob = await lab.near.person('Bob', `${lab.server.url}/m/${room}?name=Bob&camera=off`, { tone: 440, prepare })
  await until('the socket opens', () => sockets.length > 0)
  assert.deepEqual(sockets, [[]])
  await bob.page.click('[data-action=join]')
  await until('Bob is connected', async () => (await bob.state()).media === 'connected')
  assert.deepEqual(sockets.map(([first]) => first), ['join'])
  await bob.close()
})

test('a slow viewer gets a sharp screen, and is told when it is stale', { timeout }, async (t) => {
  const { sender, viewer, selector } = await startCall(t, { screen: true })
  await sender.do(() => { window.scrolling = true })
  await lab.access.shape({ ...good, Rates: [1000], Buffer: 40_000 })
  await sleep(6000)
  const { frames } = (await viewer.received())['Ann screen']
  await until('the screen moves', async () => (await viewer.received())['Ann screen'].frames > frames + 8, 20_000)
  assert.equal(await viewer.do((s) => document.querySelector(s).videoHeight, selector), 1080)
  await lab.access.shape({ ...good, Rates: [110], Buffer: 4000 })
  await viewer.meets('.tile-away', 'may be out of date')
  mkdirSync(pictures, { recursive: true })
  await viewer.page.screenshot({ path: join(pictures, 'stale-screen.png') })
  await lab.access.shape(good)
  await viewer.page.waitForSelector('.tile-away', { state: 'detached', timeout: 60_000 })
})

test('the viewer page tells a link that is too slow for the video from a broadcast without video', { timeout }, async (t) => {
  await lab.access.shape(good)
  const ann = await lab.near.person('Ann', `${lab.server.url}/`, { tone: 523, hue: 200 })
  t.after(() => ann.close())
  const { room, hostToken } = await ann.do(async () => {
    const meeting = await (await fetch('/api/v1/meetings', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"guarded":false}' })).json()
    const canvas = Object.assign(document.createElement('canvas'), { width: 320, height: 180 })
    const noise = new ImageData(128, 128) // fills the encoder's bitrate
    setInterval(() => canvas.getContext('2d').putImageData((crypto.getRandomValues(noise.data), noise), 0, 0), 66)
    const pc = new RTCPeerConnection({ bundlePolicy: 'max-bundle' })
    pc.addTransceiver((await navigator.mediaDevices.getUserMedia({ audio: true })).getTracks()[0], { direction: 'sendonly' })
    window.camera = pc.addTransceiver(canvas.captureStream().getTracks()[0], { direction: 'sendonly' }).sender
    await pc.setLocalDescription()
    const headers = { authorization: `Bearer ${meeting.hostToken}`, 'content-type': 'application/sdp' }
    const response = await fetch(`/whip/${meeting.room}`, { method: 'POST', headers, body: pc.localDescription.sdp })
    await pc.setRemoteDescription({ type: 'answer', sdp: await response.text() })
    return meeting
  })
  const slow = { ...good, Rates: [150], Buffer: 4000 }
  await lab.access.shape(slow)
  const viewer = await lab.far.person('Bob', `${lab.remote.url}/watch/${room}?lang=en#${hostToken}`, {})
  t.after(() => viewer.close())
  const expectNotice = async (seconds) => {
    await viewer.meets('main', 'Slow connection')
    for (let i = 0; i < seconds; i++, await sleep(1000)) assert.match(await viewer.page.innerText('main'), /Slow connection/, `after ${i} s`)
  }
  await expectNotice(25)
  mkdirSync(pictures, { recursive: true })
  await viewer.page.screenshot({ path: join(pictures, 'watch-paused.png') })
  await lab.access.shape(good)
  await until('the video plays without the notice', () => viewer.do(() => window.sotto.state.picture && !window.sotto.state.slow), 60_000)
  await ann.do(() => window.camera.replaceTrack(null))
  await viewer.meets('.watch-face', 'Audio only')
  await sleep(8000)
  assert.match(await viewer.page.innerText('.watch-face'), /Audio only/)
})

test('a sender that lacks CPU time is seen at its whole reduced size', { timeout }, async (t) => {
  const starved = await chromium({ more: ['--force-fieldtrials=WebRTC-ForceSimulatedOveruseIntervalMs/1-1000000-1/'] })
  t.after(() => starved.close())
  const room = lab.openRoom()
  const bob = await lab.near.person('Bob', link(lab.server, room, 'Bob', '&camera=off'), { tone: 440 })
  const ann = await starved.person('Ann', link(lab.server, room, 'Ann'), { tone: 523, hue: 200, fps: 24 })
  await until('Bob gets the reduced size', async () => {
    const sent = await ann.do(async () => [...(await window.sotto.pc.getStats()).values()].filter((s) => s.type === 'outbound-rtp'))
    return sent.some((s) => s.qualityLimitationReason === 'cpu') && [480, 640, 720].includes((await bob.received())['Ann camera']?.width) &&
      await ann.do(() => window.sotto.pc.getSenders().some((s) => s.getParameters().encodings[1]?.scaleResolutionDownBy === 1))
  })
  await bob.close()
})
