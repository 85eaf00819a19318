// WHIP publishers get no ICE restart from the server, so their ICE agents must follow a standby's nomination.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { test } from 'node:test'
import { cr, ff, findOwner, scratch, small, startCluster, timeout } from './clusterlab.mjs'
import { aiortc, gstreamer, stubUpnp } from '../media/encoders.mjs'
import { until } from '../../lab/index.ts'
import { needsTool } from '../../lab/require.mjs'

async function publishCamera({ url, token }) {
  const pc = window.publisher = new RTCPeerConnection()
  pc.addTransceiver((await navigator.mediaDevices.getUserMedia({ video: true })).getVideoTracks()[0], { direction: 'sendonly' })
  await pc.setLocalDescription()
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/sdp' }
  const response = await fetch(url, { method: 'POST', headers, body: pc.localDescription.sdp })
  await pc.setRemoteDescription({ type: 'answer', sdp: await response.text() })
}

test('aiortc, GStreamer, Chromium and Firefox go on publishing when their owner is killed', { timeout, skip: needsTool('aiortc') || needsTool('gst-x264') }, async (t) => {
  const cluster = await startCluster(t)
  const { room, hostToken: token } = await cluster.call('host')
  const locate = (name) => `${cluster.url}/whip/${room}?name=${name}`
  for (const [name, browser] of Object.entries({ Chromium: cr, Firefox: ff })) {
    const person = await browser.person(name, `${cluster.url}/`, { tone: 523, hue: 200, ...small })
    await person.do(publishCamera, { url: locate(name), token })
  }
  // libnice sends from an address only through the interface that has it.
  execFileSync('ip', ['address', 'add', '198.19.0.200/32', 'dev', 'lab0'])
  const env = { ...process.env, SSL_CERT_FILE: cluster.cert, ...stubUpnp(scratch) }
  for (const [program, ...args] of [aiortc(660)(locate('aiortc'), token), gstreamer(locate('GStreamer'), token)]) {
    const child = spawn(program, args, { env, stdio: 'ignore' })
    t.after(() => child.kill('SIGKILL'))
  }

  // Each owner counts only the packets that it has received itself.
  const awaitVideo = () => until('the owner receives every video', async () => {
    const node = await findOwner(cluster, room)
    const { participants } = JSON.parse(await cluster.call('ctl', { node, args: ['--json', 'participants', 'list', room] }))
    const sending = participants.filter((p) => p.tracks.some((track) => track.source === 'camera' && track.packets > 30))
    assert.deepEqual(sending.map((p) => p.name).toSorted(), ['Chromium', 'Firefox', 'GStreamer', 'aiortc'])
    return node
  })
  const node = await awaitVideo()
  await cluster.call('protected', { node })
  await cluster.call('kill', { node })
  assert.notEqual(await awaitVideo(), node)
  cluster.passed = true
})
