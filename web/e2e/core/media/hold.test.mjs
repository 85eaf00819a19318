// The frame hold between real browsers, on links that the kernel shapes. Ann's uplink spaces her packets 2 ms apart. Bob and Cleo have
// equal downlinks, but Cleo, the control, sends no congestion feedback, so nothing is held for her. The test prints how much later a
// frame is complete at Bob. The machine must be idle.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after, before, test } from 'node:test'
import { chromium, link, Server, until } from '../../lab/index.ts'

const camera = { tone: 523, hue: 200, fps: 24, width: 960, height: 540, via: '198.18.0.1 8443' }
const frames = 240
const server = new Server()
let browser
let bob
let cleo

const runTc = (line) => execFileSync('tc', line.split(' '))
const setRate = (id, mbps) => runTc(`qdisc replace dev lo parent 1:${id} tbf rate ${mbps}mbit burst 1400 latency 300ms`)

async function addLink(id, person, match, mbps) {
  const port = await person.do(async () => {
    const stats = await window.sotto.pc.getStats()
    const transport = [...stats.values()].find((s) => s.type === 'transport')
    return stats.get(stats.get(transport.selectedCandidatePairId).localCandidateId).port
  })
  runTc(`class add dev lo parent 1: classid 1:${id} htb rate 10gbit burst 1m cburst 1m quantum 1500`)
  setRate(id, mbps)
  runTc(`filter add dev lo parent 1: protocol ip u32 match ip protocol 17 0xff match ip ${match} ${port} 0xffff flowid 1:${id}`)
}

function removeFeedback() {
  const set = RTCPeerConnection.prototype.setRemoteDescription
  RTCPeerConnection.prototype.setRemoteDescription = function (d) {
    return set.call(this, { type: d.type, sdp: d.sdp.replace(/^a=.*(transport-(wide-)?cc|ccfb|goog-remb).*\r\n/gm, '') })
  }
}

/** Adds noise to the camera, so that a frame needs several packets. */
function addNoise() {
  const restore = CanvasRenderingContext2D.prototype.restore
  CanvasRenderingContext2D.prototype.restore = function () {
    restore.call(this)
    for (let i = 0; i < 40; i++) {
      this.fillStyle = `hsl(${Math.random() * 360} 60% 50%)`
      this.fillRect(Math.random() * this.canvas.width, Math.random() * this.canvas.height, 20, 20)
    }
  }
}

/** Returns the arrival time of the last packet and the width of Ann's next frames. */
function recordFrames(count) {
  const id = window.sotto.roster.find((p) => p.name === 'Ann').id
  const video = document.querySelector(`.tile[data-participant="${id}"][data-kind="person"] video`)
  const list = []
  return new Promise((resolve) => {
    video.requestVideoFrameCallback(function add(_, frame) {
      list.push({ at: performance.timeOrigin + frame.receiveTime, width: frame.width })
      if (list.length < count) video.requestVideoFrameCallback(add)
      else resolve(list)
    })
  })
}

before(async () => {
  await server.start()
  browser = await chromium()
  const ann = await browser.person('Ann', `${server.url}/?lang=en`, { ...camera, prepare: (page) => page.addInitScript(addNoise) })
  await ann.page.fill('input[name=name], #name, input[autocomplete=name]', 'Ann')
  await ann.page.click('[data-action=new]')
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  const room = new URL(ann.page.url()).pathname.split('/').pop()
  await ann.page.goto(link(server, room, 'Ann'))
  const watching = '&camera=off&microphone=off'
  bob = await browser.person('Bob', link(server, room, 'Bob', watching), camera)
  cleo = await browser.person('Cleo', link(server, room, 'Cleo', watching), { ...camera, prepare: (page) => page.addInitScript(removeFeedback) })
  for (const p of [bob, cleo]) {
    await p.seesAndHears([ann])
    await until('the top layer', async () => (await p.received())['Ann camera'].width === camera.width)
  }
  runTc('qdisc add dev lo root handle 1: htb')
  await addLink(1, ann, 'sport', 5)
  await addLink(2, bob, 'dport', 200)
  await addLink(3, cleo, 'dport', 200)
}, { timeout: 300_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

for (const [mbps, holds] of [[200, true], [50, true], [6, false]]) {
  test(`frames are ${holds ? 'held' : 'not held'} for a link of ${mbps} Mbit/s, which keeps its layer`, { timeout: 120_000 }, async () => {
    for (const id of [2, 3]) setRate(id, mbps)
    await bob.do(recordFrames, camera.fps)
    const countHeld = () => server.metric('sotto_sfu_forward_frames_held_total')
    const heldBefore = await countHeld()
    const [got, control] = await Promise.all([bob, cleo].map((p) => p.do(recordFrames, frames)))
    const held = (await countHeld()) - heldBefore
    const delays = got.flatMap((f) => control.map((c) => f.at - c.at).filter((d) => Math.abs(d) < 15)).sort((a, b) => a - b)
    const [p50, p90] = [0.5, 0.9].map((q) => delays[Math.floor(q * delays.length)].toFixed(1))
    console.log(`${mbps} Mbit/s: ${held} batches held in ${frames} frames; complete ${p50} ms later at p50 and ${p90} ms at p90`)
    assert.ok(holds ? held > frames / 2 : held < frames / 10, `${held} batches held`)
    const findSmallest = (list) => Math.min(...list.map((f) => f.width))
    assert.equal(findSmallest(got), findSmallest(control))
  })
}
