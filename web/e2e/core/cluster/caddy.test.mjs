// Browsers behind the manual's Caddyfile for a cluster. Each node loses power in turn.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium, firefox, root, until } from '../../lab/index.ts'
import { needsTool } from '../../lab/require.mjs'
import { buildRig, startRig } from './rig.mjs'

function startCaddy(scratch, { url, cert, key, nodes }) {
  const [, recipe] = /```caddyfile\n(.*?)```/s.exec(readFileSync(join(root, 'docs/operate/cluster.md'), 'utf8'))
  const site = recipe.replace('meet.example.org {', `https://:${new URL(url).port} {\ntls ${cert} ${key}`).replace('/etc/caddy/sotto-ca.pem', cert)
    .replaceAll('meet.example.org', 'localhost').replaceAll(/10\.0\.0\.(\d)/g, (_, n) => nodes[`n${n}`].address)
  writeFileSync(join(scratch, 'Caddyfile'), site.replace('{\n', '{\nadmin off\nauto_https off\n'))
  return spawn('caddy', ['run'], { cwd: scratch, env: { PATH: process.env.PATH, HOME: scratch }, stdio: 'ignore' })
}

/** Runs in the page: joins with audio only. */
async function joinWithAudio() {
  document.body.style.display = 'none' // rendering would take most of the CPU
  await window.sotto.camera(false)
  await window.sotto.join()
}

/** Runs in the page: returns when a signaling request was answered. */
async function askOwner() {
  await window.sotto.ask('history', {})
  return Date.now()
}

/** Runs in the page: requests enough pages at once for each node to be tried. */
const fetchPages = () => Promise.all([1, 2, 3, 4, 5, 6].map(async (n) =>
  (await fetch(`/?${n}`, { cache: 'no-store', signal: AbortSignal.timeout(20_000) }).catch(() => undefined))?.status))

test('browsers behind Caddy resume after the power loss of each node', { timeout: 400_000, skip: needsTool('caddy') }, async (t) => {
  const scratch = mkdtempSync(join(tmpdir(), 'sotto-caddy-'))
  buildRig(join(scratch, 'rig'))
  const cluster = await startRig(join(scratch, 'rig'), '')
  const [caddy, browsers, people] = [startCaddy(scratch, cluster), [], []]
  t.after(async () => {
    caddy.kill('SIGKILL')
    await Promise.all([...browsers.map((browser) => browser.close()), cluster.stop()])
    rmSync(scratch, { recursive: true })
  })
  const room = await until('a meeting is opened', () => cluster.call('open'))
  for (const [name, launch] of Object.entries({ chromium, firefox })) {
    browsers.push(await launch())
    const person = await browsers.at(-1).person(name, `${cluster.url}/m/${room}?name=${name}&lang=en`, { tone: 523, hue: 0, width: 160, height: 90 })
    await until(`${name} can join`, () => person.do(() => window.sotto.own.microphone !== null))
    await person.do(joinWithAudio)
    await until(`${name} is connected`, async () => (await person.state()).media === 'connected')
    people.push(person)
  }
  for (const node of Object.keys(cluster.nodes)) {
    await cluster.call('protected', { node: await until('the meeting has an owner', () => cluster.call('owner', { room })) })
    await people[0].do(fetchPages) // a connection pool would now include the node
    const since = Date.now()
    await cluster.call('power-off', { node })
    const [statuses, ...answers] = await Promise.all([people[0].do(fetchPages), ...people.map((p) => p.do(askOwner))])
    console.log(`power loss of ${node}: signaling works after ${answers.map((at, i) => `${at - since} ms in ${people[i].name}`).join(', ')}`)
    assert.deepEqual(statuses, Array(6).fill(200))
    await cluster.call('heal', { node })
    await cluster.call('start', { node })
    await pause(2000) // until Caddy uses it again
  }
  for (const p of people) assert.equal(await p.do(() => window.sotto.stats.rejoins), 0, p.name)
})
