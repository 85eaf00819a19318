// A recorded and captioned meeting with a Firefox host, whose node is lost with its connectors.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveKeyFile, officerFlags, runKms } from '../core/e2ee/approval.mjs'
import { chromium, firefox, link, root, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { sentence, startRecognizer, writeSpeech } from '../recording/recognizer.mjs'
import { needsTool } from '../lab/require.mjs'
import { buildRig, forwardPort, startRig } from '../core/cluster/rig.mjs'

const options = { timeout: 300_000, skip: needsTool('espeak-ng') || needsTool('pocketsphinx_continuous') }
const scratch = mkdtempSync(join(tmpdir(), 'sotto-captions-'))
const config = 'captions.connector = true\nrecording.enabled = true\ncluster.placement = "entry"'
let cluster, nodes, recognizer, browsers, room, ann, ben // nodes: the names of those that run

/** Runs in the page: the microphone repeats a WAV file. */
async function replaceMicrophone(base64) {
  const context = new AudioContext()
  const buffer = await context.decodeAudioData(Uint8Array.from(atob(base64), (c) => c.charCodeAt(0)).buffer)
  const [source, microphone] = [new AudioBufferSourceNode(context, { buffer, loop: true }), context.createMediaStreamDestination()]
  source.connect(microphone)
  source.start()
  navigator.mediaDevices.getUserMedia = async () => microphone.stream.clone()
}

async function press(person, ...actions) {
  for (const action of actions) {
    await until(action, () => person.do((name) => {
      const button = [...document.querySelectorAll(`[data-action=${name}]`)].findLast((b) => b.checkVisibility() && !b.disabled)
      button?.click()
      return Boolean(button)
    }, action))
  }
}

const listConnectors = async () => (await ben.encryption()).members.filter((m) => m.connector)

/** Waits for both connectors, and for a caption that is made from now on. Returns the connectors. */
async function awaitConnectors(lost = []) {
  const connectors = await until('both connectors have the keys', async () => {
    const now = await listConnectors()
    return now.length === 2 && now.every((m) => !lost.includes(m.participant)) && now.map((m) => m.participant)
  }, 60_000)
  await until('a caption', () => ben.do(([from, text]) => window.sotto.state.captions.some((c) => from.includes(c.from) && c.text.includes(text)), [connectors, sentence]), 60_000)
  return connectors
}

before(async () => {
  if (options.skip) return
  buildRig(join(scratch, 'rig'))
  cluster = await startRig(join(scratch, 'rig'), config, { services: true })
  nodes = Object.keys(cluster.nodes)
  const first = { binary: process.env.SOTTO_BIN ?? join(root, 'bin/sotto'), data: cluster.nodes[nodes[0]].data, url: cluster.url }
  await forwardPort(cluster, Number(new URL(cluster.url).port), () => nodes[0])
  recognizer = await startRecognizer(scratch, '198.18.0.1')
  browsers = await Promise.all([firefox(), chromium()])
  ann = await browsers[0].person('Ann', `${cluster.url}/?lang=en&camera=off`, {})
  await until('the page loads', () => ann.do(() => Boolean(window.sotto.account)))
  await Object.assign(new Device(), { name: 'Ann', email: 'ann@example.org', page: ann.page }).claim(first)
  for (const { data } of Object.values(cluster.nodes)) {
    for (const kind of ['captions', 'recorder']) approveKeyFile(first, kind, join(data, kind, 'service.key'))
  }
  for (const officer of officerFlags(first)) runKms(first, 'settings', 'set', 'captions', `url=${recognizer.url}`, 'allow-http=true', officer)
  await ann.do(replaceMicrophone, readFileSync(writeSpeech(scratch), 'base64'))
  await press(ann, 'new', 'join')
  await until('Ann joins', async () => (await ann.state()).media === 'connected')
  room = await ann.do(() => window.sotto.state.room)
  ben = await browsers[1].person('Ben', link(cluster, room, 'Ben', '&camera=off&microphone=off'), {})
  await until('Ben joins', async () => (await ben.state()).media === 'connected')
}, options)

after(async () => {
  await Promise.all(browsers?.map((browser) => browser.close()) ?? [])
  await cluster?.stop()
  recognizer?.close().closeAllConnections()
  rmSync(scratch, { recursive: true })
})

test('captions and the recording continue after their node loses power (P4)', options, async (t) => {
  await press(ann, 'more', 'record', 'more', 'caption-settings', 'start-captioner')
  await press(ben, 'show-captions')
  const connectors = await awaitConnectors()
  const node = await cluster.call('owner', { room })
  await cluster.call('protected', { node })
  nodes = nodes.filter((name) => name !== node)
  const since = Date.now()
  await cluster.call('power-off', { node })
  await awaitConnectors(connectors).catch(async (error) => {
    console.log((await ann.state()).log.slice(-40).join('\n'), ...nodes.map((name) => readFileSync(cluster.nodes[name].log, 'utf8').slice(-4000)))
    throw error
  })
  t.diagnostic(`the first caption came ${Date.now() - since} ms after the loss`)
  for (const person of [ann, ben]) assert.deepEqual((await person.encryption()).alarms, [])
})
