// Browsers on every transport, with data channels, behind the shipped HAProxy configuration. Nodes lose power or are killed. The tests assert
// how each client recovers, and log its gaps. The lost node also has all WebSockets.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash, X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium, firefox, root, until } from '../../lab/index.ts'
import { buildRig, startRig } from './rig.mjs'

const scratch = mkdtempSync(join(tmpdir(), 'sotto-failover-'))
const timeout = 300_000
const config = `
server.admin_listen = "0.0.0.0:8444"
media.loudest = 8
turn = {enabled = true, shared_ports = false, tls_listen = ":5349"}`

before(() => buildRig(join(scratch, 'rig')), { timeout })
after(() => rmSync(scratch, { recursive: true }))

/** Starts HAProxy, with a TCP listener for TURN over TLS. Returns a function that limits a backend's new connections to some nodes. */
async function startHaproxy(t, { front, cert, key, nodes }) {
  const [pem, socket, file] = ['sotto.pem', 'haproxy.sock', 'haproxy.cfg'].map((name) => join(scratch, name))
  writeFileSync(pem, readFileSync(cert, 'utf8') + readFileSync(key, 'utf8'))
  const site = `${readFileSync(join(root, 'deploy/haproxy/haproxy.cfg'), 'utf8')}
listen turn
    mode tcp
    bind :5349
    balance roundrobin
${[1, 2, 3].map((n) => `    server node${n} 10.0.0.${n}:5349 track readiness/node${n}\n`).join('')}`
  writeFileSync(file, site.replace(/^global$/m, `global\n    stats socket ${socket} level admin`).replace(':::443 v4v6', front)
    .replace('/etc/haproxy/sotto.pem', pem).replace('/etc/haproxy/sotto-ca.pem', cert).replaceAll('meet.example.org', 'localhost')
    .replaceAll(/10\.0\.0\.(\d)/g, (_, n) => nodes[`n${n}`].address))
  const haproxy = spawn('/usr/sbin/haproxy', ['-db', '-f', file], { stdio: 'ignore' })
  t.after(() => haproxy.kill('SIGKILL'))
  const command = (line) => text(connect(socket).end(`${line}\n`))
  await until('HAProxy answers', () => command('show info'))
  return (backend, allows) => command(Object.keys(nodes).map((n) => `set server ${backend}/node${n[1]} state ${allows(n) ? 'ready' : 'drain'}`).join(';'))
}

/** Runs in the page: restricts it to one transport, asks for data channels, and joins with audio. */
async function joinOver(transport) {
  const urls = { 'TURN/UDP': /^turn:.*udp$/, 'TURN/TCP': /^turn:.*tcp$/, 'TURN/TLS': /^turns:/ }[transport]
  window.arrivals = { audio: [], data: [], signaling: [] }
  const restrict = (options) => (urls ? {
    ...options, iceTransportPolicy: 'relay', iceServers: options.iceServers.map((server) => ({ ...server, urls: server.urls.filter((url) => urls.test(url)) })),
  } : options)
  document.body.style.display = 'none' // rendering would take most of the CPU
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(options) {
      super(restrict(options))
      this.addEventListener('datachannel', ({ channel }) => channel.addEventListener('message', ({ data }) => {
        if (data === window.sotto.state.me && channel.label === 'next') window.arrivals.data.push(Date.now())
      }))
    }

    setConfiguration(options) {
      super.setConfiguration(restrict(options))
    }

    setRemoteDescription({ type, sdp }) {
      return super.setRemoteDescription({ type, sdp: transport === 'ICE-TCP' ? sdp.replaceAll(/a=candidate:\S+ 1 udp .*\r\n/gi, '') : sdp })
    }
  }
  const { send } = WebSocket.prototype
  WebSocket.prototype.send = function (frame) {
    const request = JSON.parse(frame)
    send.call(this, request.type === 'join' ? JSON.stringify({ ...request, data: true }) : frame)
    if (request.type === 'resume') this.addEventListener('message', ({ data }) => data.includes('resume.ok') && window.arrivals.signaling.push(Date.now()))
  }
  await window.sotto.camera(false)
  await window.sotto.join()
}

/** Runs in the page: sends data to another participant, and notes when the Go client's audio is played. */
function startTraffic(next) {
  const { pc, roster, slots } = window.sotto
  const { receiver: track } = Object.values(slots).find((slot) => slot.participant === roster.find((p) => p.name === 'Bot').id)
  const receiver = pc.getReceivers().find((r) => r.track === track)
  const channel = pc.createDataChannel('next')
  let last
  return setInterval(() => {
    if (channel.readyState === 'open') channel.send(next)
    const timestamp = receiver.getSynchronizationSources()[0]?.rtpTimestamp
    if (timestamp !== last) window.arrivals.audio.push(Date.now())
    last = timestamp
  }, 50)
}

/** Runs in the page: the selected pair, and the counters of recoveries. */
async function describeClient() {
  const stats = await window.sotto.pc.getStats()
  const all = [...stats.values()]
  const pair = stats.get(all.find((s) => s.type === 'transport')?.selectedCandidatePairId) ?? all.find((s) => s.selected)
  const [local, remote] = [stats.get(pair.localCandidateId), stats.get(pair.remoteCandidateId)]
  return { ...window.sotto.stats, relay: local.candidateType === 'relay' ? local.address : '', server: remote.address, protocol: remote.protocol }
}

const findLongestGap = (times, since) => Math.max(...times.map((at, i) => (i > 0 && at > since ? at - times[i - 1] : 0)))

class Meeting {
  static async start(t, launch, transports) {
    const cluster = await startRig(join(scratch, 'rig'), config)
    const m = Object.assign(new Meeting(), { t, cluster, people: [] })
    t.after(async () => {
      for (const p of m.passed ? [] : m.people) console.log(`log of ${p.name}:\n${(await p.state()).log.slice(-16).join('\n')}`)
      for (const [name, { log }] of m.passed ? [] : Object.entries(cluster.nodes)) console.log(`log of ${name}:\n${readFileSync(log, 'utf8').slice(-2000)}`)
      await m.browser?.close()
      await cluster.stop()
    })
    m.steer = await startHaproxy(t, cluster)
    const key = new X509Certificate(readFileSync(cluster.cert)).publicKey.export({ type: 'spki', format: 'der' })
    m.browser = await launch({ more: [`--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}`] })
    m.room = await until('a meeting is opened', () => cluster.call('open'))
    await cluster.call('join', { room: m.room, name: 'Bot', audio: ['+P/+'] }) // 20 ms of Opus
    const owner = await m.awaitProtection()
    await m.steer('turn', (node) => node !== owner)
    for (const transport of transports) await m.join(transport)
    await m.steer('turn', () => true)
    for (const [i, p] of m.people.entries()) {
      const { me } = await m.people.at(i - 1).state()
      await until(`${p.name} receives the Go client`, () => p.do(startTraffic, me))
    }
    await m.awaitTraffic(Date.now())
    return m
  }

  async join(transport) {
    const person = await this.browser.person(transport, `${this.cluster.url}/m/${this.room}?name=${transport}&lang=en`, {
      tone: 523, hue: 0, width: 160, height: 90, viewport: { width: 320, height: 240 },
    })
    this.people.push(person)
    await until(`${transport} can join`, () => person.do(() => window.sotto.own.microphone !== null))
    await person.do(joinOver, transport)
    await until(`${transport} is connected`, async () => (await person.state()).media === 'connected')
  }

  findOwner() {
    return until('the meeting has an owner', () => this.cluster.call('owner', { room: this.room }))
  }

  async awaitProtection() {
    const node = await this.findOwner()
    await this.cluster.call('protected', { node })
    return node
  }

  /** Waits until every client has sent and received audio and data after a time, and returns all times of arrival. */
  awaitTraffic(since) {
    return until('audio and data flow', async () => {
      await pause(500)
      const sent = await this.cluster.call('arrivals', { name: 'Bot' })
      const all = await Promise.all(this.people.map(async (p) => ({ name: p.name, sent: sent[p.name], ...await p.do(() => window.arrivals) })))
      assert.deepEqual(all.flatMap((a) => ['sent', 'audio', 'data'].filter((kind) => !(a[kind]?.at(-1) > since)).map((kind) => `${a.name} ${kind}`)), [])
      return all
    }, 30_000)
  }

  /** Moves all WebSockets to a node, injects a fault into it, and checks the recovery. `restarts` names the clients that restart ICE. */
  async lose(fault, node, restarts = []) {
    const owner = await this.awaitProtection()
    await this.steer('nodes', (n) => n === node)
    await Promise.all(this.people.map((p) => p.do(() => {
      window.sotto.dropSocket()
      return window.sotto.ask('history', {})
    })))
    await this.steer('nodes', () => true)
    await this.awaitTraffic(Date.now() + 2000)
    const marks = await Promise.all(this.people.map(async (p) => (await p.state()).log.at(-1)))
    const since = Date.now()
    await this.cluster.call(fault, { node })
    const injectedAt = Date.now()
    await pause(2000)
    for (const p of this.people) await until(`${p.name} resumes`, () => p.do((at) => window.arrivals.signaling.at(-1) > at, since))
    for (const { name, sent, audio, data, signaling } of await this.awaitTraffic(Date.now())) {
      const [up, down, messages] = [sent, audio, data].map((times) => findLongestGap(times, since))
      console.log(`${fault} of ${node === owner ? 'the owner' : 'another node'}, ${name}: audio gap ${up} ms sent, ${down} ms received; ` +
        `data gap ${messages} ms; resumed after ${signaling.find((at) => at > since) - since} ms`)
    }
    const { address } = this.cluster.nodes[await this.findOwner()]
    for (const [i, p] of this.people.entries()) {
      const [{ name }, { log }, now] = [p, await p.state(), await p.do(describeClient)]
      assert.deepEqual(
        { name, rejoins: now.rejoins, server: now.server, protocol: now.protocol, relayed: now.relay !== '' },
        { name, rejoins: 0, server: address, protocol: name === 'ICE-TCP' ? 'tcp' : 'udp', relayed: name.startsWith('TURN') })
      const recovery = log.slice(log.lastIndexOf(marks[i]) + 1).join('\n')
      // A TCP reset removes the selected pair at once, and Chromium may report that before it selects the next one, which needs no offer.
      const reset = fault === 'kill' && /TCP|TLS/.test(name) && recovery.match(/ice disconnected\n(?:(?!.* offer ).*\n)*?\S+ ice connected/)?.[0]
      assert.doesNotMatch(recovery.replace(reset || '', ''), /ice (disconnected|failed)|ask for ICE restart|setConfiguration/, name)
      // Firefox's address is polled, so its change can be logged after the offer for the next standby. Audio must then precede the answer.
      const answeredAt = /(\S+) answered/.exec(recovery.split('server address changed')[0])?.[1]
      if (!answeredAt || restarts.includes(name)) continue
      const hadAudio = await p.do(([seconds, failedAt]) => window.arrivals.audio.some((at) => at > failedAt && at < performance.timeOrigin + 1000 * seconds), [answeredAt, injectedAt + 100])
      assert.ok(hadAudio, `${name} has used a validated pair:\n${recovery}`)
    }
  }

  async restart(node) {
    await this.cluster.call('heal', { node })
    await this.cluster.call('start', { node })
    await pause(3000) // until HAProxy uses it again
  }
}

// AV1
test('Chromium continues when a relay and entry node is lost that is not the owner', { timeout }, async (t) => {
  const m = await Meeting.start(t, chromium, ['UDP', 'TURN/TLS'])
  const { relay } = await m.people.at(-1).do(describeClient)
  const relayNode = Object.keys(m.cluster.nodes).find((node) => m.cluster.nodes[node].address === relay)
  assert.notEqual(relayNode, await m.findOwner())
  await m.lose('power-off', relayNode)
  await m.restart(relayNode)
  await m.lose('kill', await m.findOwner(), ['TURN/TLS'])
  m.passed = true
})

// A10, AV1
test('Chromium continues on every transport when its owner is lost', { timeout }, async (t) => {
  const m = await Meeting.start(t, chromium, ['ICE-TCP', 'TURN/UDP', 'TURN/TCP'])
  const owner = await m.findOwner()
  await m.lose('power-off', owner)
  await m.restart(owner)
  await m.lose('kill', await m.findOwner())
  m.passed = true
})

test('Firefox continues on every transport when its owner is lost', { timeout }, async (t) => {
  const m = await Meeting.start(t, firefox, ['ICE-TCP', 'TURN/UDP'])
  const owner = await m.findOwner()
  await m.lose('power-off', owner, ['TURN/UDP'])
  await m.restart(owner)
  await m.lose('kill', await m.findOwner(), ['TURN/UDP'])
  m.passed = true
})
