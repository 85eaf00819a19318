// Usage: pair.mjs HOST ADDRESS ROOM
//
// Holds a meeting of two in Chromium, for the Go test of a packaged cluster. One participant has only TURN over TLS. HOST resolves to
// ADDRESS. Each time that they have heard each other with end-to-end encryption, it prints "media " and a JSON object.
import { setTimeout as pause } from 'node:timers/promises'
import { chromium, patience, sameSecurityCode, until } from '../../lab/index.ts'

const [host, address, room] = process.argv.slice(2)
const stopping = new AbortController()
process.on('SIGTERM', () => stopping.abort())

/** Runs in the page. */
function allowOnlyTls() {
  const restrict = (options) => ({
    ...options,
    iceTransportPolicy: 'relay',
    iceServers: options.iceServers.map((server) => ({ ...server, urls: server.urls.filter((url) => url.startsWith('turns:')) })).filter(({ urls }) => urls.length),
  })
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(options) {
      super(restrict(options))
    }

    setConfiguration(options) {
      super.setConfiguration(restrict(options))
    }
  }
}

/** Runs in the page. */
async function describeClient() {
  const stats = await window.sotto.pc.getStats()
  const pair = stats.get([...stats.values()].find((s) => s.type === 'transport').selectedCandidatePairId)
  const candidates = window.sotto.pc.remoteDescription.sdp.match(/^a=candidate:.*/gm).join('\n')
  return { rejoins: window.sotto.stats.rejoins, relayProtocol: stats.get(pair.localCandidateId).relayProtocol ?? '', candidates }
}

/** Waits until new packets arrive, and the other's tone is played, which needs the right key. */
async function awaitAudio(person, other) {
  const countPackets = () => person.do(async () => [...(await window.sotto.pc.getStats()).values()]
    .filter((s) => s.type === 'inbound-rtp').reduce((sum, s) => sum + s.packetsReceived, 0))
  await until(`${person.name} hears ${other.name}`, async () => {
    const before = await countPackets()
    await pause(300)
    return (await countPackets()) > before && Math.abs((await person.tones())[other.name] - other.tone) <= 12
  })
}

const executable = process.env.SOTTO_CHROMIUM ?? '/usr/bin/chromium-headless-shell'
const browser = await chromium({ executable, more: ['--ignore-certificate-errors', '--no-proxy-server', `--host-resolver-rules=MAP ${host}* ${address}`] })
try {
  const join = async (name, options) => {
    const person = await browser.person(name, `https://${host}/m/${room}?name=${name}&lang=en`, { width: 160, height: 90, fps: 1, viewport: { width: 320, height: 240 }, ...options })
    await until(`${name} can join`, () => person.do(() => window.sotto.own.microphone !== null), patience)
    await person.do(async () => {
      document.body.style.display = 'none' // three machines share the CPU with this page
      await window.sotto.camera(false)
      await window.sotto.join()
    })
    return person
  }
  const people = [await join('Direct', { tone: 523, hue: 0 }), await join('Tunneled', { tone: 880, hue: 200, prepare: (page) => page.addInitScript(allowOnlyTls) })]
  while (!stopping.signal.aborted) {
    const began = Date.now()
    try {
      await Promise.all(people.map((person, i) => awaitAudio(person, people[1 - i])))
      await sameSecurityCode(people)
      const [direct, tunneled] = await Promise.all(people.map((person) => person.do(describeClient)))
      console.log(`media ${JSON.stringify({ began, ended: Date.now(), direct, tunneled })}`)
    } catch (error) {
      console.log(`no media: ${error.message}`)
      for (const person of people) console.log(`log of ${person.name}:\n${(await person.state()).log.slice(-20).join('\n')}`)
    }
    await pause(1000)
  }
} finally {
  await browser.close()
}
