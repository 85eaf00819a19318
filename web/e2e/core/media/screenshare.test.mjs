// A shared screen starts in AV1 where all decode it, and has a layer with few frames.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { cr, findOwner, small, startCluster, timeout } from '../cluster/clusterlab.mjs'
import { chromium, firefox, link, Server, until } from '../../lab/index.ts'
import { startPulseAudio } from '../../lab/pulseaudio.mjs'
import { serveReleasedClient } from '../../lab/released.mjs'
import { needsCommit, needsTool, toolPath } from '../../lab/require.mjs'

const release = 'ce460697'
const addCores = (page) => page.addInitScript(() => Object.defineProperty(navigator, 'hardwareConcurrency', { value: 4 }))
const awaitMedia = (person) => until(`${person.name} is connected`, async () => (await person.state()).media === 'connected')

/** Joins after the preview's test of AV1. Without a room, it starts a meeting. */
async function joinThroughPreview(browser, server, room, name) {
  const person = await browser.person(name, `${server.url}/${room && `m/${room}`}?name=${name}&lang=en&camera=off`, { tone: 440, hue: 200, ...small, frameTest: true, prepare: addCores })
  if (!room) await person.page.click('[data-action=new]')
  await until('AV1 passes the test', () => person.do(() => sessionStorage.getItem('sotto.av1Test') === 'passed'))
  await person.page.click('[data-action=join]')
  await awaitMedia(person)
  return person
}

async function awaitScreen(viewer, codec) {
  let first
  await until(`${viewer.name} decodes the screen in ${codec}`, async () => {
    const screen = (await viewer.received())['Ann screen']
    return screen?.codec === codec && screen.width === 1280 && screen.frames > (first ??= screen.frames) + 20
  })
}

const listSentLayers = (sender) => sender.do(async () => [...(await window.sotto.pc.getStats()).values()]
  .filter((s) => s.type === 'outbound-rtp' && s.active && s.frameWidth === 1280).map((s) => s.rid).toSorted())

const getRoom = (person) => new URL(person.page.url()).pathname.split('/').pop()

test('a share survives takeovers in both codecs, and plays in older clients', { timeout: 2 * timeout, skip: needsTool('firefox128') || needsTool('pulseaudio') || needsCommit(release) }, async (t) => {
  const cluster = await startCluster(t, '', { onlyChromium: true })
  const room = await cluster.call('open')
  const ann = await joinThroughPreview(cr, cluster, room, 'Ann')
  const ben = await joinThroughPreview(cr, cluster, room, 'Ben')
  const killOwner = async () => {
    const node = await findOwner(cluster, room)
    await cluster.call('protected', { node })
    await cluster.call('kill', { node })
    await until('another node owns the meeting', async () => await findOwner(cluster, room) !== node)
    return node
  }
  await ann.do(() => window.sotto.screen(true))
  await awaitScreen(ben, 'av1')
  await until('Ann sends two layers', async () => (await listSentLayers(ann)).length === 2)
  await cluster.call('start', { node: await killOwner() })
  await awaitScreen(ben, 'av1')

  const old = await cr.person('Cleo', link(cluster, room, 'Cleo', '&camera=off'), { tone: 660, prepare: (page) => serveReleasedClient(page, release) })
  await Promise.all([awaitScreen(ben, 'vp8'), awaitScreen(old, 'vp8')])
  const audio = await startPulseAudio()
  t.after(() => audio.close())
  const esr = await firefox({ executable: toolPath('firefox128') })
  t.after(() => esr.close())
  const dora = await esr.person('Dora', link(cluster, room, 'Dora', '&camera=off&microphone=off'), {})
  await awaitScreen(dora, 'vp8')
  await killOwner()
  for (const viewer of [ben, old, dora]) await awaitScreen(viewer, 'vp8')

  await Promise.all([old, dora].map((person) => person.do(() => window.sotto.leave())))
  await until('they have left', async () => (await ann.names()).length === 2)
  await awaitScreen(ben, 'vp8')
  assert.equal((await listSentLayers(ann)).length, 2)
  cluster.passed = true
})

test('the encrypted recorder gets a share in VP8, at its full frame rate', { timeout }, async (t) => {
  const server = new Server('[recording]\nenabled = true\n')
  const file = (...names) => join(server.data, ...names)
  const runKms = (...args) => execFileSync(server.binary, ['kms', ...args, '-data', server.data], { encoding: 'utf8' })
  await server.start()
  t.after(() => server.stop())
  const browser = await chromium()
  t.after(() => browser.close())
  await until('the services are ready', async () => /kms: ready[^]*recorder: ready/.test(await server.text('/readyz')))
  for (const officer of ['olga', 'otto']) writeFileSync(file(officer), runKms('officers', 'add', officer), { mode: 0o600 })
  const [, key] = /agree \S+ (\S+)/.exec(runKms('services', 'add', 'recorder', '-type', 'recorder', '-key-file', file('recorder', 'service.key'), '-officer-file', file('olga')))
  runKms('services', 'agree', 'recorder', key, '-officer-file', file('otto'))
  for (const officer of ['olga', 'otto']) runKms('consent', 'recorder', 'on', '-officer-file', file(officer))

  const ann = await joinThroughPreview(browser, server, '', 'Ann')
  const ben = await joinThroughPreview(browser, server, getRoom(ann), 'Ben')
  await ann.do(() => window.sotto.screen(true))
  await awaitScreen(ben, 'av1')
  await ann.page.click('.controls [data-action=more]')
  await ann.page.click('.menu [data-action=record]')
  await awaitScreen(ben, 'vp8')
  await until('the recording has the screen', () => {
    const { tracks } = JSON.parse(readFileSync(file('recordings', readdirSync(file('recordings'))[0], 'manifest.json'), 'utf8'))
    return tracks.some(({ source, files, layers }) => source === 'screen' && layers?.at(-1).layer === 1 && files.some((f) => f.codec === 'VP8' && f.duration_seconds > 4))
  })
  assert.equal((await ann.encryption()).mode, 'encrypted')
})
