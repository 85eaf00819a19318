// A node that sends plaintext with an SSRC that its description does not name, or in a section that it has declared inactive, gets nothing
// decoded in an encrypted session. The node is a second peer connection in the page, and the client's modules come from the sources.
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { createServer } from 'vite'
import { chromium, firefox, root, until } from '../../lab/index.ts'

const timeout = 240_000
const site = 'http://localhost:5180'
let sources

before(async () => {
  sources = await createServer({
    configFile: false, root: `${root}web/src/lib`, appType: 'custom', logLevel: 'error', optimizeDeps: { noDiscovery: true },
    server: { host: '127.0.0.1', port: 5180, strictPort: true, watch: null, ws: false },
  })
  sources.middlewares.use((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>'))
  await sources.listen()
}, { timeout })

after(() => sources.close())

/** In the page. Connects a client to a node that sends plaintext, and defines `window.lab.measure` and `window.lab.disconnect`. */
async function connect({ site, client, forgery, encrypted }) {
  const [{ Peer }, { Whep }, { createFrameCrypto, frameCryptoConfiguration }] = await Promise.all(
    ['meeting/peer', 'meeting/whep', 'e2ee/transform'].map((name) => import(`${site}/${name}.ts`)))
  const ignore = () => {}
  const frames = encrypted ? createFrameCrypto({ report: ignore, failed: ignore }) : undefined
  const node = new RTCPeerConnection({ bundlePolicy: 'max-bundle' })
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true, video: true })
  const renumber = (sdp) => sdp.replace(/^a=ssrc.*/gm, (line) => line.replace(/(?<=^a=ssrc:| )\d+(?= |$)/g, (ssrc) => String((Number(ssrc) ^ 1) >>> 0)))
  const forge = (sdp) => (forgery === 'inactive' ? sdp.replace(/(m=audio[^]*?)a=sendonly/, '$1a=inactive') : renumber(sdp))
  const describeNode = async () => {
    await node.setLocalDescription()
    while (!node.localDescription?.sdp.includes('a=candidate')) await new Promise((resolve) => setTimeout(resolve, 50))
    return forge(node.localDescription.sdp)
  }
  let pc
  if (client === 'participant') {
    const peer = new Peer([], { trackFor: () => null, modeFor: () => '', changed: ignore, iceState: ignore, serverMoved: ignore, failed: ignore, frames })
    pc = peer.pc
    for (const track of stream.getTracks()) { // the second section comes in a later offer
      node.addTransceiver(track, { direction: 'sendonly', streams: [stream] })
      await node.setRemoteDescription({ type: 'answer', sdp: await peer.answer({ sdp: await describeNode(), sections: [] }) })
    }
  } else {
    const prepareReceivers = async () => {
      for (const { receiver, mid } of pc.getTransceivers()) frames?.attachReceiver(receiver, mid)
      await frames?.confirmTransforms()
    }
    const whep = new Whep('', { iceState: ignore, closed: ignore, ...frames && { prepareReceivers } }, frames && frameCryptoConfiguration)
    pc = whep.pc
    window.fetch = async (_, request) => {
      await node.setRemoteDescription({ type: 'offer', sdp: String(request?.body) })
      for (const transceiver of node.getTransceivers().slice(0, 2)) {
        transceiver.direction = 'sendonly'
        await transceiver.sender.replaceTrack(stream.getTracks().find(({ kind }) => kind === transceiver.receiver.track.kind) ?? null)
      }
      return new Response(await describeNode(), { status: 201 })
    }
    await whep.open('/whep')
  }
  for (const { track } of pc.getReceivers()) void Object.assign(new Audio(), { srcObject: new MediaStream([track]) }).play().catch(ignore)
  const total = async (connection, type, kind, field) => [...(await connection.getStats()).values()]
    .reduce((sum, stats) => sum + (stats.type === type && stats.kind === kind ? stats[field] ?? 0 : 0), 0)
  window.lab.measure = async () => ({
    audioPackets: await total(node, 'outbound-rtp', 'audio', 'packetsSent'), videoFrames: await total(node, 'outbound-rtp', 'video', 'framesSent'),
    audioSamples: await total(pc, 'inbound-rtp', 'audio', 'totalSamplesReceived'), framesDecoded: await total(pc, 'inbound-rtp', 'video', 'framesDecoded'),
  })
  window.lab.disconnect = () => [pc, node, frames].forEach((part) => part?.close())
}

for (const launch of [chromium, firefox]) {
  describe(launch.name, () => {
    let browser, ann
    before(async () => {
      browser = await launch()
      ann = await browser.person('Ann', site, { tone: 523, hue: 200, width: 160, height: 90, fps: 6 })
    }, { timeout })
    after(() => browser?.close())

    async function measure(t, options, isDone) {
      await ann.do(connect, { site, ...options })
      t.after(() => ann.do(() => window.lab.disconnect()))
      return until('the media has arrived', async () => {
        const counts = await ann.do(() => window.lab.measure())
        return isDone(counts) && counts
      })
    }

    for (const [client, forgery] of [['participant', 'renumbered'], ['viewer', 'renumbered'], ['viewer', 'inactive']]) {
      test(`without encryption, a ${client} decodes ${forgery} streams`, { skip: launch === firefox && forgery === 'inactive', timeout }, async (t) => {
        await measure(t, { client, forgery, encrypted: false }, ({ audioSamples }) => audioSamples > 0)
      })

      test(`a ${client} decodes no plaintext of ${forgery} streams`, { timeout }, async (t) => {
        const { audioSamples, framesDecoded } = await measure(t, { client, forgery, encrypted: true }, (sent) => sent.audioPackets > 200 && sent.videoFrames > 10)
        assert.deepEqual({ audioSamples, framesDecoded }, { audioSamples: 0, framesDecoded: 0 })
      })
    }
  })
}
