// People whose networks let little through: two Chromium in namespaces of their own and a Firefox here, with the server in
// a fourth, behind a firewall. First everything that is UDP is blocked but for the relay's port, then all but the one port of HTTPS: by the
// relay, and by ICE over TCP.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { createHash, X509Certificate } from 'node:crypto'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium, firefox, link, root, Server, until } from '../../lab/index.ts'
import { unless } from '../../suites.mjs'

const address = '198.18.9.1' // the server's
const host = 'sotto.test' // Firefox speaks TLS to a relay only by name
const scratch = mkdtempSync(join(tmpdir(), 'sotto-relay-'))
const holders = []
let server
let files
let people = []

function run(command, ...args) {
  const done = spawnSync(command, args, { encoding: 'utf8' })
  assert.equal(done.status, 0, `${command} ${args.join(' ')}: ${done.stderr ?? done.error}`)
  return done.stdout
}

/** A network namespace, that lives as long as a process in it. */
async function namespace() {
  const holder = spawn('unshare', ['--net', 'sleep', '600'], { stdio: 'ignore' })
  holders.push(holder)
  const mine = readFileSync('/proc/self/net/dev', 'utf8')
  await until('a namespace', () => readFileSync(`/proc/${holder.pid}/net/dev`, 'utf8') !== mine && readFileSync(`/proc/${holder.pid}/comm`, 'utf8').trim() === 'sleep')
  const inside = (...args) => run('nsenter', '-t', String(holder.pid), '-n', ...args)
  inside('ip', 'link', 'set', 'lo', 'up')
  return { pid: holder.pid, inside }
}

const here = { pid: process.pid, inside: run }

/** Draws a line between a client's namespace and the server's. */
function line(client, far, n) {
  run('ip', 'link', 'add', `line${n}`, 'type', 'veth', 'peer', 'name', `peer${n}`)
  run('ip', 'link', 'set', `peer${n}`, 'netns', String(far.pid))
  if (client !== here) run('ip', 'link', 'set', `line${n}`, 'netns', String(client.pid))
  for (const [side, device, end] of [[far, `peer${n}`, 1], [client, `line${n}`, 2]]) {
    side.inside('ip', 'link', 'set', device, 'addrgenmode', 'none') // as in run.mjs
    side.inside('ip', 'addr', 'add', `198.18.${10 + n}.${end}/24`, 'dev', device)
    side.inside('ip', 'link', 'set', device, 'up')
  }
  client.inside('ip', 'route', 'add', address, 'via', `198.18.${10 + n}.1`)
}

/** A program that runs in a namespace, with some arguments before its own. */
function within(ns, program, name, ...args) {
  const file = join(scratch, name)
  writeFileSync(file, `#!/bin/sh\nexec nsenter -t ${ns.pid} -n ${program} ${args.join(' ')} "$@"\n`)
  chmodSync(file, 0o755)
  return file
}

/** What gets through to the server from outside: nothing but this. */
function firewall(far, ...open) {
  far.inside('iptables', '-F', 'INPUT')
  far.inside('iptables', '-A', 'INPUT', '-i', 'lo', '-j', 'ACCEPT')
  for (const [protocol, port] of open) far.inside('iptables', '-A', 'INPUT', '-p', protocol, '--dport', String(port), '-j', 'ACCEPT')
  far.inside('iptables', '-A', 'INPUT', '-j', 'DROP')
}

/** By which way the media of a page goes: the type of its own candidate, and how it speaks to the relay, or to the server. */
const way = async (p) => p.do(async () => {
  const stats = await window.sotto.pc.getStats()
  const all = [...stats.values()]
  // Not by its state: in Chromium a pair is in progress again whenever its consent is asked for.
  const pair = stats.get(all.find((s) => s.type === 'transport')?.selectedCandidatePairId) ?? all.find((s) => s.type === 'candidate-pair' && s.selected)
  if (!pair) return ''
  const local = stats.get(pair.localCandidateId)
  return `${local.candidateType} ${local.relayProtocol ?? local.protocol} to ${stats.get(pair.remoteCandidateId).port}`
})

let far
before(async () => {
  far = await namespace()
  far.inside('ip', 'addr', 'add', `${address}/32`, 'dev', 'lo')
  const homes = [here, await namespace(), await namespace()]
  homes.forEach((h, i) => line(h, far, i))
  // A certificate that the relay's clients take, for they ask nobody whether to: Chromium is told its key, Firefox its authority.
  const [ca, caKey, key, cert, request, extra, profile] = ['ca.pem', 'ca-key.pem', 'key.pem', 'cert.pem', 'request.pem', 'extra', 'firefox'].map((name) => join(scratch, name))
  const fresh = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']
  run('openssl', 'req', '-x509', ...fresh, '-days', '2', '-subj', '/CN=Sotto test authority', '-keyout', caKey, '-out', ca)
  run('openssl', 'req', ...fresh, '-subj', '/CN=sotto', '-keyout', key, '-out', request)
  writeFileSync(extra, `subjectAltName=DNS:${host},IP:${address}\nbasicConstraints=CA:FALSE\n`)
  run('openssl', 'x509', '-req', '-in', request, '-CA', ca, '-CAkey', caKey, '-CAcreateserial', '-days', '2', '-extfile', extra, '-out', cert)
  mkdirSync(profile)
  run('certutil', '-N', '-d', `sql:${profile}`, '--empty-password')
  run('certutil', '-A', '-d', `sql:${profile}`, '-n', 'Sotto test authority', '-t', 'C,,', '-i', ca)
  const spki = createHash('sha256').update(new X509Certificate(readFileSync(cert)).publicKey.export({ type: 'spki', format: 'der' })).digest('base64')
  files = `[tls]\ncert_file = "${cert}"\nkey_file = "${key}"\n`
  const trust = `--ignore-certificate-errors-spki-list=${spki} "--host-resolver-rules=MAP ${host} ${address}"`
  people = [
    { name: 'Ann', tone: 523, hue: 200, browser: await chromium({ executable: within(homes[1], process.env.SOTTO_CHROMIUM ?? '/usr/bin/chromium', 'ann', trust) }) },
    { name: 'Ben', tone: 784, hue: 30, browser: await chromium({ executable: within(homes[2], process.env.SOTTO_CHROMIUM ?? '/usr/bin/chromium', 'ben', trust) }) },
    { name: 'Cleo', tone: 1047, hue: 120, browser: await firefox({ profile, prefs: { 'network.dns.forceResolve': address } }) },
  ]
}, { timeout: 120_000 })

after(async () => {
  await Promise.all(people.map((p) => p.browser.close()))
  await server?.stop()
  for (const h of holders) h.kill()
  rmSync(scratch, { recursive: true })
})

/** Starts the appliance behind the firewall, under a name or address, with some more configuration. */
async function serve(name, more) {
  await server?.stop()
  server = new Server(`[server]\nurl = "https://${name}:8443"\n${files}${more}`, {
    url: `https://${name}:8443`, binary: within(far, process.env.SOTTO_BIN ?? join(root, 'bin/sotto'), 'sotto'),
  })
  await server.start()
}

// By UDP alone, for the first: on the port of the page there would be a second way, and whichever is found first is taken.
const relay = '[turn]\nenabled = true\n[media]\ntcp = false\n'

/** Opens only the given ports, and checks that all three browsers exchange media over the expected path. */
async function meetThroughFirewall(name, config, open, want) {
  firewall(far, ...open)
  await serve(name, config)
  const room = JSON.parse(run(server.binary, 'ctl', 'conferences', 'open', '-json', '-data', server.data)).room
  const guests = []
  for (const p of people) guests.push(await p.browser.person(p.name, link(server, room, p.name), { tone: p.tone, hue: p.hue, width: 480, height: 270 }))
  for (const p of guests) await until(`${p.name} is in`, async () => (await p.state()).media === 'connected')
  for (const p of guests) await p.seesAndHears(guests.filter((o) => o !== p))
  for (const p of guests) assert.match(await way(p), want, p.name)
  for (const p of guests) await p.close()
}

test('three browsers meet through TURN over UDP', { skip: unless('browsers'), timeout: 180_000 }, () =>
  meetThroughFirewall(address, relay.replace('\n', '\nshared_ports = false\n'), [['tcp', 8443], ['udp', 3478]], /^relay udp to 8443$/))

// Rows C9 and N4. This case takes the most components, so it runs without a suite.
test('three browsers meet through TURN over TLS on the HTTPS port', { timeout: 180_000 }, () =>
  meetThroughFirewall(host, relay, [['tcp', 8443]], /^relay tls to 8443$/))

// Rows C9 and TR5.
test('three browsers meet through ICE-TCP on the HTTPS port', { skip: unless('browsers'), timeout: 180_000 }, () =>
  meetThroughFirewall(host, '', [['tcp', 8443]], /^(host|prflx) tcp to 8443$/))

/** Runs in a page: its camera shows noise, which takes all the bitrate that it gets. */
function showNoise() {
  const capture = navigator.mediaDevices.getUserMedia
  navigator.mediaDevices.getUserMedia = async (want) => {
    if (!want.video) return capture(want)
    const context = Object.assign(document.createElement('canvas'), { width: 960, height: 540 }).getContext('2d')
    const image = context.createImageData(320, 360)
    setInterval(() => {
      for (let i = 0; i < image.data.length; i++) image.data[i] = i % 4 === 3 ? 255 : 100 + Math.random() * 56
      context.putImageData(image, 0, 0)
    }, 66)
    const audio = want.audio ? (await capture({ audio: true })).getTracks() : []
    return new MediaStream([...context.canvas.captureStream().getTracks(), ...audio])
  }
}

const countReceived = (p) => p.do(async () => {
  const streams = [...(await window.sotto.pc.getStats()).values()].filter((s) => s.type === 'inbound-rtp')
  const sum = (kind, field) => streams.reduce((total, s) => total + (s.kind === kind ? s[field] ?? 0 : 0), 0)
  return { audio: sum('audio', 'packetsReceived'), lost: sum('audio', 'packetsLost'), videoBytes: sum('video', 'bytesReceived') }
})

for (const algorithm of ['cubic', 'bbr']) {
  test(`a link that slows down loses no audio through TURN over TLS, with ${algorithm}`, { skip: unless('browsers'), timeout: 300_000 }, async (t) => {
    for (const n of [0, 2]) far.inside('ip', 'route', 'replace', `198.18.${10 + n}.2`, 'dev', `peer${n}`, 'congctl', algorithm)
    firewall(far, ['tcp', 8443])
    await serve(host, relay)
    const room = JSON.parse(run(server.binary, 'ctl', 'conferences', 'open', '-json', '-data', server.data)).room
    const [ann, ...others] = people
    const speaker = await ann.browser.person(ann.name, link(server, room, ann.name), { tone: ann.tone, hue: ann.hue, prepare: (page) => page.addInitScript(showNoise) })
    const listeners = []
    for (const p of others) listeners.push(await p.browser.person(p.name, link(server, room, p.name, '&camera=off&microphone=off'), {}))
    t.after(() => Promise.all([speaker, ...listeners].map((p) => p.close())))
    for (const p of listeners) {
      await until(`${p.name} receives 1 Mbit/s`, async () => {
        const { videoBytes } = await countReceived(p)
        await pause(1000)
        const bytes = (await countReceived(p)).videoBytes - videoBytes
        assert.ok(bytes > 125_000, `${bytes} bytes in a second`)
        return true
      }, 60_000)
    }
    const first = await Promise.all(listeners.map(countReceived))
    for (const device of ['peer0', 'peer2']) far.inside('tc', 'qdisc', 'add', 'dev', device, 'root', 'tbf', 'rate', '250kbit', 'burst', '4kb', 'latency', '400ms')
    const rates = listeners.map(() => [])
    for (let second = 0, last = first; second < 10; second++) {
      await pause(1000)
      const now = await Promise.all(listeners.map(countReceived))
      rates.forEach((list, i) => list.push(`${now[i].audio - last[i].audio}/${Math.round((now[i].videoBytes - last[i].videoBytes) / 1000)}`))
      last = now
    }
    for (const device of ['peer0', 'peer2']) far.inside('tc', 'qdisc', 'del', 'dev', device, 'root')
    await pause(2000)
    for (const [i, p] of listeners.entries()) {
      const lost = (await countReceived(p)).lost - first[i].lost
      t.diagnostic(`${p.name} lost ${lost} audio packets, and received these audio packets/kB of video each second: ${rates[i].join(' ')}`)
      assert.ok(lost <= 0, `${p.name} lost ${lost} audio packets`)
    }
  })
}
