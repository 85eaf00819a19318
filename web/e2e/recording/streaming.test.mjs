// Streaming an end-to-end encrypted meeting through the connector, to ffmpeg as an RTMP server and as HLS (C7, ME7, N10).
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { after, before, test } from 'node:test'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { agree, decline } from '../core/e2ee/consent.mjs'
import { chromium, link, pictures, sameSecurityCode, Server, until } from '../lab/index.ts'
import { awaitLive, awaitSegment, fillStreamDialog, listConnectors, listenRtmp, listSegments, toggleStream } from './streaming.mjs'
import { unless } from '../suites.mjs'

const work = mkdtempSync(join(tmpdir(), 'sotto-stream-'))
const [site, other] = ['rtmp://127.0.0.1:1935/live/', 'rtmp://198.18.0.1:1936/live/']
const server = new Server(`[streaming]\ndestinations = ["Video site=${site}", "Other=${other}", "Intranet=${work}/hls/"]\n`)
const key = 's3cret-of-the-host'
const small = { width: 320, height: 180 }
const timeout = 240_000
const slow = { timeout, skip: unless('encoders') }
const requests = []
const listeners = []
let cr
let room
let ann // the host
let ben
let rtmp

const ctl = (...args) => spawnSync(server.binary, ['ctl', '--data', server.data, ...args], { encoding: 'utf8' })
const listen = (url) => listeners[listeners.push(listenRtmp(url, join(work, `rtmp${listeners.length}`))) - 1]
const isStreaming = (p) => p.page.isVisible('.recording-mark.broadcast')

async function checkEncrypted(people) {
  await sameSecurityCode(people)
  for (const p of people) assert.deepEqual((await p.encryption()).alarms, [])
  assert.equal(await server.metric('sotto_signaling_e2ee_fallbacks_total'), 0)
}

before(async () => {
  mkdirSync(pictures, { recursive: true })
  chmodSync(work, 0o755)
  await server.start()
  cr = await chromium()
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200, ...small })
  ann.page.on('request', (r) => requests.push(r.postData() ?? ''))
  await ann.page.fill('#name', 'Ann')
  await ann.page.click('[data-action=new]')
  await ann.page.click('[data-action=join]')
  await ann.page.waitForSelector('.lock[data-protection=encrypted]', { state: 'attached', timeout: 60_000 })
  room = new URL(ann.page.url()).pathname.split('/').pop()
  ben = await cr.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 90, ...small })
  await sameSecurityCode([ann, ben])
}, { timeout })

after(async () => {
  for (const listener of listeners) listener.close()
  await cr?.close()
  await server.stop()
  rmSync(work, { recursive: true })
})

test('without an approved connector, the host is told the price first', slow, async () => {
  await fillStreamDialog(ann, 'Video site', 'declined', 'fallback')
  await toggleStream(ann)
  await decline(ann)
  assert.match(ctl('stream', 'connectors').stdout, /false[^]*sotto kms approve streaming/)
  assert.notEqual(ctl('stream', room).status, 0)
  await checkEncrypted([ann, ben])
})

test('an approved connector streams both participants, and the meeting stays encrypted (C7, ME7, N10)', { timeout }, async () => {
  await approveConnector(server, 'streaming', join(server.data, 'streaming', 'service.key'))
  rtmp = listen(site + key)
  await fillStreamDialog(ann, 'Video site', key, 'encrypted')
  if (!slow.skip) await ann.page.screenshot({ path: join(pictures, 'stream-dialog.png') })
  await toggleStream(ann)
  await awaitLive(ann)
  const segment = await awaitSegment(rtmp.dir, [ann, ben])
  assert.match(spawnSync('ffprobe', ['-v', 'error', '-show_entries', 'stream=codec_name,width,height', '-of', 'csv=p=0', segment], { encoding: 'utf8' }).stdout, /h264,1280,720\naac/)
  await checkEncrypted([ann, ben])
  const [{ connector }] = await listConnectors(ben)
  assert.deepEqual([connector.destination, connector.certification.state], ['Video site (127.0.0.1)', 'certified'])
  assert.match(await ben.page.innerText('.recording-mark.broadcast'), /Video site \(127\.0\.0\.1\)/)
  await ben.do(() => window.sotto.panel('people'))
  await ben.page.waitForSelector('.people li:has-text("Video site (127.0.0.1)")')
  if (!slow.skip) await ben.page.screenshot({ path: join(pictures, 'stream-participant.png') })

  assert.doesNotMatch(rtmp.log, /Unexpected stream/)
  assert.ok(requests.some((body) => body.includes('"order"')) && ![...requests, server.log].some((text) => text.includes(key)))
  assert.equal(spawnSync('grep', ['-rqF', key, server.data]).status, 1)
})

test('the stream follows participants who join, mute, share and leave', slow, async () => {
  const kei = await cr.person('山田 恵', link(server, room, encodeURIComponent('山田 恵')), { tone: 1175, hue: 290, ...small })
  await awaitSegment(rtmp.dir, [ann, ben, kei], { picture: 'stream-grid.png' })
  await kei.do(() => window.sotto.screen(true))
  await awaitSegment(rtmp.dir, [ann, ben, kei], { screen: true, picture: 'stream-screen.png' })
  await kei.do(() => window.sotto.leave())
  await ben.do(() => window.sotto.camera(false))
  await awaitSegment(rtmp.dir, [ann, ben], { unseen: [ben, kei], unheard: [kei], picture: 'stream-muted.png' })
  await kei.close()
  await ben.do(() => window.sotto.camera(true))
  await ben.do(() => window.sotto.microphone(false))
  await awaitSegment(rtmp.dir, [ann], { unheard: [ben] })
  await ben.do(() => window.sotto.microphone(true))
})

test('the stream survives the policy required, a destination that drops, and an upgrade', slow, async () => {
  assert.equal(ctl('encryption', 'set', room, 'required').status, 0)
  await until('the group has restarted', async () => (await ben.encryption()).pin === 'required')
  await sameSecurityCode([ann, ben])
  await awaitSegment(rtmp.dir, [ann, ben])
  assert.equal(rtmp.ended, false)

  rtmp.close()
  await ann.page.waitForSelector('[data-stream=starting]', { timeout: 60_000 })
  const warning = '.banner:has-text("not reaching Video site")'
  await ann.page.waitForSelector(warning, { timeout: 60_000 })
  rtmp = listen(site + key)
  await awaitSegment(rtmp.dir, [ann, ben])
  await ann.page.waitForSelector(warning, { state: 'hidden', timeout: 60_000 })

  await promisify(execFile)(server.binary, ['ctl', '--data', server.data, 'node', 'upgrade'])
  await until('the connector has restarted', () => rtmp.ended)
  rtmp = listen(site + key)
  await awaitSegment(rtmp.dir, [ann, ben])
  assert.equal((await listConnectors(ben)).length, 1)
  await checkEncrypted([ann, ben])
})

test('a stream that the operator stops stays stopped', slow, async () => {
  const restart = ann.page.waitForResponse('**/stream/start', { timeout: 60_000 })
  assert.equal(ctl('stream', 'stop', room).status, 0)
  assert.equal((await restart).status(), 409)
  await until('the connector has lost the keys', async () => rtmp.ended && (await listConnectors(ben)).length === 0 && !await isStreaming(ben))
})

test('a node that names another destination gets no stream', slow, async () => {
  const elsewhere = listen(other + key)
  await ann.page.route('**/stream/start', (route) => route.continue({ postData: { ...route.request().postDataJSON(), destination: 'Other' } }), { times: 1 })
  await fillStreamDialog(ann, 'Video site', key, 'encrypted')
  requests.length = 0
  await Promise.all([ann.page.waitForSelector('[data-dialog=stream] :text("names another destination")', { timeout: 60_000 }), toggleStream(ann)])
  await until('the connector has left', async () => (await listConnectors(ben)).length === 0 && ctl('stream', room).status !== 0)
  assert.deepEqual([listSegments(elsewhere.dir), elsewhere.ended, requests.filter((body) => body.includes('"order"'))], [[], false, []])
})

// Row C7.
test('an order that the host did not sign is refused; then the meeting goes out as HLS, without its breakout rooms', slow, async () => {
  const hls = join(work, 'hls', 'town-hall')
  await ann.page.route('**/stream/order', async (route) => {
    const body = route.request().postDataJSON()
    const forged = Buffer.from(body.order, 'base64')
    forged[forged.length - 1] ^= 1
    await route.fetch({ postData: { ...body, order: forged.toString('base64') } })
    await until('the connector counts it', async () => await server.metric('sotto_streaming_refused_orders_total') === 1)
    assert.equal(existsSync(hls), false)
    await route.continue()
  }, { times: 1 })
  await fillStreamDialog(ann, 'Intranet', 'town-hall', 'encrypted')
  await ann.page.selectOption('#stream-layout', 'speaker')
  await toggleStream(ann)
  await awaitLive(ann)
  await awaitSegment(hls, [ann, ben], { picture: 'stream-speaker.png' })
  assert.ok(existsSync(join(hls, 'index.m3u8')))

  const participants = [(await ben.state()).me]
  await ann.do((rooms) => window.sotto.openBreakouts(rooms, 0), [{ name: 'Side', participants }])
  await awaitSegment(hls, [ann], { unseen: [ben], unheard: [ben] })
  await toggleStream(ann)
  await until('the stream has ended', async () => !await isStreaming(ann))
})

test('a Zero-Trust meeting refuses the connector', slow, async () => {
  await until('no connector prevents the policy', () => ctl('encryption', 'set', room, 'zero-trust').status === 0)
  await fillStreamDialog(ann, 'Intranet', '', 'zero-trust')
  assert.ok(await ann.page.isDisabled('[data-action=toggle-stream]'))
  const { hostToken } = JSON.parse(requests.findLast((body) => body.includes('hostToken')))
  const data = { hostToken, destination: 'Intranet', stream: 'forced', participant: (await ann.state()).me, admission: 'forced' }
  await ann.page.request.post(`${server.url}/api/v1/stream/start`, { data })
  await until('the stream has failed', () => /refused.*admits no connector/.test(ctl('stream', room).stdout))
})

test('a stream ends when the host that started it is removed', slow, async () => {
  await Promise.all([ann.close(), ben.close()])
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200, ...small })
  await ann.page.fill('#name', 'Ann')
  await ann.page.click('[data-action=new]')
  await ann.page.click('[data-action=join]')
  await ann.page.waitForSelector('.lock[data-protection=encrypted]', { state: 'attached', timeout: 60_000 })
  room = new URL(ann.page.url()).pathname.split('/').pop()
  ben = await cr.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 90, ...small })
  await sameSecurityCode([ann, ben])
  const [starter, other] = [(await ann.state()).me, (await ben.state()).me]
  await ann.do((participant) => window.sotto.ask('moderate', { action: 'make-host', participant }), other)
  // Without encryption the stream has no sponsor, so only the rejoin token ties it to its host.
  await ann.do(() => window.sotto.setEncryption('off'))
  await Promise.all([agree(ann), agree(ben)])
  await fillStreamDialog(ann, 'Intranet', 'removed-host', 'unencrypted')
  await toggleStream(ann)
  await until('Ben sees the stream', () => isStreaming(ben))
  await ben.do((participant) => window.sotto.ask('moderate', { action: 'remove', participant }), starter)
  await until('the stream has left the meeting', async () => !await isStreaming(ben))
  await until('the connector has ended the stream', () => /a host has ended the stream/.test(ctl('stream', room).stdout))
})
