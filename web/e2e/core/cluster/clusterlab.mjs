// Runs nodes in network namespaces behind nginx, joins browsers and Go clients, and checks a meeting while its owner fails.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium, firefox, link, until } from '../../lab/index.ts'
import { buildRig, startRig } from './rig.mjs'

export const scratch = mkdtempSync(join(tmpdir(), 'sotto-cluster-'))
const rigBinary = join(scratch, 'rig')
export const small = { width: 320, height: 180 }
export const timeout = 300_000
export let cr
export let ff

before(() => buildRig(rigBinary), { timeout })

after(() => rmSync(scratch, { recursive: true }))

const nginxConfig = ({ dir, front, cert, key, nodes }) => `
daemon off;
master_process off;
pid ${dir}/nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path ${dir}; proxy_temp_path ${dir}; fastcgi_temp_path ${dir}; uwsgi_temp_path ${dir}; scgi_temp_path ${dir};
  upstream sotto {
    ${Object.values(nodes).map((node) => `server ${node.https} max_fails=0;`).join('\n    ')}
  }
  server {
    listen ${front} ssl;
    ssl_certificate ${cert};
    ssl_certificate_key ${key};
    ssl_protocols TLSv1.3;
    proxy_ssl_protocols TLSv1.3;
    location / {
      proxy_pass https://sotto;
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection;
      proxy_connect_timeout 1s;
    }
  }
}`

/**
 * Starts the nodes, nginx and then the browsers, because Chromium aborts its requests when an interface appears. `call` sends a request
 * to test/clustertest/rig. With `services`, the nodes run a KMS, and with `pair` there are two; only Chromium starts then. `program`
 * replaces sotto.
 */
export async function startCluster(t, config = '', { services = false, pair = false, onlyChromium = services || pair, program } = {}) {
  const cluster = await startRig(rigBinary, config, { services, program, env: { RIG_PAIR: String(pair) } })
  writeFileSync(join(cluster.dir, 'nginx.conf'), nginxConfig(cluster))
  const nginx = spawn('/usr/sbin/nginx', ['-e', join(cluster.dir, 'nginx.log'), '-c', join(cluster.dir, 'nginx.conf')], { stdio: 'ignore' })
  t.after(async () => {
    for (const [name, { log }] of cluster.passed ? [] : Object.entries(cluster.nodes)) console.log(`log of ${name}:\n${readFileSync(log, 'utf8').slice(-6000)}`)
    await Promise.all([cr?.close(), ff?.close()])
    ;[cr, ff] = []
    nginx.kill('SIGKILL')
    await cluster.stop()
  })
  const { hostname, port } = new URL(cluster.url)
  await until('nginx listens', async () => {
    const socket = connect(Number(port), hostname)
    await once(socket, 'connect')
    return socket.destroy()
  })
  ;[cr, ff] = await Promise.all([chromium(), onlyChromium ? undefined : firefox()])
  return cluster
}

/** Returns Opus packets of a tone and VP8 frames of a moving pattern, in base64. */
function encodeMedia(tone) {
  const encode = (...args) => execFileSync('ffmpeg', ['-v', 'error', '-f', 'lavfi', '-i', ...args, '-'])
  const ivf = encode('testsrc=size=160x90:rate=30:duration=4', '-pix_fmt', 'yuv420p', '-c:v', 'libvpx', '-deadline', 'realtime', '-auto-alt-ref', '0', '-b:v', '80k', '-f', 'ivf')
  const video = []
  for (let at = 32; at < ivf.length; at += 12 + ivf.readUInt32LE(at)) video.push(ivf.toString('base64', at + 12, at + 12 + ivf.readUInt32LE(at)))
  const ogg = encode(`sine=${tone}:d=2`, '-c:a', 'libopus', '-b:a', '32k', '-page_duration', '1', '-f', 'ogg') // one packet per page
  const pages = []
  for (let at = 0; at < ogg.length;) {
    const body = at + 27 + ogg[at + 26]
    at = body + ogg.subarray(at + 27, body).reduce((sum, size) => sum + size, 0)
    pages.push(ogg.toString('base64', body, at))
  }
  return { video, audio: pages.slice(2) } // without the two headers (RFC 7845 §3)
}

/** Joins a Go client, which has the methods of a Person that these tests use. */
export async function joinGoClient(cluster, room, name, tone) {
  await cluster.call('join', { room, name, ...encodeMedia(tone) })
  const state = () => cluster.call('state', { name })
  return {
    name, tone, state,
    encryption: async () => (await state()).encryption,
    say: (text) => cluster.call('chat', { name, text }),
    async seesAndHears(others) {
      const before = (await state()).frames
      for (const track of others.flatMap((o) => [`${o.name} camera`, `${o.name} microphone`])) {
        await until(`${name} decrypts ${track}`, async () => (await state()).frames[track] > (before[track] ?? 0) + 10)
      }
    },
  }
}

export async function joinBrowser(browser, cluster, room, name, tone) {
  const person = await browser.person(name, link(cluster, room, name), { tone, hue: tone % 360, ...small })
  await until(`${name} is connected`, async () => (await person.state()).media === 'connected')
  return Object.assign(person, { say: (text) => person.do((line) => window.sotto.chat(line), text) })
}

export const checkMedia = (people) => Promise.all(people.map((p) => p.seesAndHears(people.filter((other) => other !== p))))

/** The type of the local candidate and the address of the remote one, of a browser's selected pair. */
export const selectedPair = (person) => person.do(async () => {
  const stats = await window.sotto.pc.getStats()
  const all = [...stats.values()]
  const pair = stats.get(all.find((s) => s.type === 'transport')?.selectedCandidatePairId) ?? all.find((s) => s.type === 'candidate-pair' && s.selected)
  return pair && { type: stats.get(pair.localCandidateId).candidateType, remote: stats.get(pair.remoteCandidateId).address }
})

export const findOwner = (cluster, room) => until('the meeting has an owner', () => cluster.call('owner', { room }))

/**
 * Lets everyone send numbered chat messages, up to four per second, from before an action until after it. Returns what each has sent.
 * The slowest sets the pace: a page draws its test camera on the main thread, which a backlog of messages would occupy.
 */
export async function chatDuring(people, prefix, action) {
  let over = false
  const sent = people.map(() => [])
  const sendRounds = async () => {
    for (let last = false; !last;) {
      last = over
      const text = `${prefix} ${sent[0].length}`
      await Promise.all(people.map((p) => p.say(text)))
      people.forEach((p, i) => sent[i].push(`${p.name}: ${text}`))
      await pause(250)
    }
  }
  const acted = until('everyone chats', () => sent.every((lines) => lines.length >= 2)).then(action).finally(() => { over = true })
  await Promise.all([sendRounds(), acted])
  return sent
}

/** Kills the owner and checks that nobody renegotiates, rejoins, loses a chat message or changes keys. Returns the killed node. */
export async function killOwner(cluster, room, people, round, fault = 'kill', newOffers = 0) {
  const node = await findOwner(cluster, room)
  await cluster.call('protected', { node })
  const describe = () => Promise.all(people.map(async (p) => {
    const { me, offers } = await p.state()
    const { mode, code, alarms } = await p.encryption()
    return { name: p.name, me, offers, mode, code, alarms }
  }))
  const before = await describe()
  const sent = await chatDuring(people, round, async () => {
    await cluster.call(fault, { node })
    const { address } = cluster.nodes[await findOwner(cluster, room)]
    for (const p of people.filter((x) => x.page)) await until(`${p.name} uses ${address}`, async () => (await selectedPair(p))?.remote === address)
    await checkMedia(people)
  })
  const chats = await until('everyone has every chat message', async () => {
    const all = await Promise.all(people.map(async (p) => (await p.state()).chat.filter((line) => line.includes(round))))
    return all.every((chat) => chat.length >= sent.flat().length) && all
  })
  for (const chat of chats) {
    assert.deepEqual(chat, chats[0], 'all have the same order')
    assert.deepEqual(people.map((p) => chat.filter((line) => line.startsWith(`${p.name}:`))), sent)
  }
  if (newOffers > 0) await cluster.call('protected', { node: await findOwner(cluster, room) })
  assert.deepEqual(await describe(), before.map((p) => ({ ...p, offers: p.offers + newOffers })))
  return node
}
