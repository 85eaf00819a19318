// Encrypted viewer links with real browsers (docs/use/broadcasts.md).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium, firefox, link, pictures, root, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { needsCommit } from '../../lab/require.mjs'
import { runCtl } from '../../messaging/spaces.mjs'
import { unless } from '../../suites.mjs'
import { clickCopyViewerLink, copyViewerLink, hearTones, showsText, videoStats, viewerState, watches } from './viewers.mjs'

const release = '812db1cf' // without viewer links
const releaseOfVersion1 = '3b3588e3'
const small = { width: 160, height: 90, viewport: { width: 1000, height: 640 } }
const timeout = 240_000
const inSuite = { timeout, skip: unless('e2ee') }
const commits = () => server.metric('sotto_signaling_e2ee_commits_total')
let server
let site // an application that embeds an SDK bundle
let cr

before(async () => {
  mkdirSync(pictures, { recursive: true })
  site = createServer((request, response) => {
    const commit = { '/released.js': release, '/version1.js': releaseOfVersion1 }[request.url]
    if (!commit) return response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')
    response.writeHead(200, { 'content-type': 'text/javascript' })
    return response.end(execFileSync('git', ['show', `${commit}:web/dist/sdk/sotto.js`], { cwd: root, maxBuffer: 1 << 26 }))
  }).listen(0, '127.0.0.1')
  await once(site, 'listening')
  site.origin = `http://localhost:${site.address().port}`
  server = new Server(`[server]\nembedders = ["${site.origin}"]\n`)
  await server.start()
  cr = await chromium()
}, { timeout })

after(async () => {
  await cr?.close()
  site.close().closeAllConnections()
  await server.stop()
})

async function open(t, browser, name, url, options = {}) {
  const person = await browser.person(name, url, { ...small, ...options })
  t.after(() => person.close().catch(() => undefined))
  return person
}

const joinAs = (t, room, name, tone) => open(t, cr, name, link(server, room, name), { tone, hue: tone % 360 })

/** Creates a meeting with "New meeting" and joins it as its host. */
async function hostMeeting(t) {
  const ann = await open(t, cr, 'Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200 })
  await ann.page.fill('#name', 'Ann')
  await ann.page.click('[data-action=new]')
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  const room = new URL(ann.page.url()).pathname.split('/').pop()
  await ann.page.goto(link(server, room, 'Ann'))
  await sameSecurityCode([ann])
  return { ann, room }
}

const linkOf = async (person) => (await person.encryption()).keyHolders.find((holder) => holder.connector?.kind === 'viewers')
const shoot = (person, name) => person.page.screenshot({ path: join(pictures, `viewerlink-${name}.png`) })

async function shootInBothLanguages(person, name) {
  for (const language of ['ja', 'en']) {
    await person.do((l) => window.sotto.language(l), language)
    await pause(400)
    await shoot(person, `${name}-${language}`)
  }
}

async function revoke(host) {
  await host.page.click('[data-action=revoke-viewer-link]')
  await host.page.click('[data-action=confirm-revoke]')
  await showsText(host, 'The viewer link was revoked')
}

// Rows C7, N10 and N11.
test('a viewer decrypts through a join and a leave, causes no rekey, and is told of a revocation', { timeout }, async (t) => {
  const { ann, room } = await hostMeeting(t)
  const sent = []
  const record = (page) => {
    page.on('request', (r) => sent.push(r.url().split('#')[0], JSON.stringify(r.headers()), r.postData()))
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(payload)))
  }
  const url = await copyViewerLink(ann)
  const secret = /\/watch\/r_\w{16}#key=[\w-]{43}([\w-]{21})&host=[\w-]{22}$/.exec(url)[1] // the part after the token
  const before = await commits()
  const vic = await open(t, cr, 'Vic', url, { prepare: record })
  await watches(vic, [ann])
  await showsText(vic, 'Encrypted')
  await until('the video has a name', async () => (await viewerState(vic)).sender === 'Ann')
  assert.equal(await commits(), before)
  const joinToken = await vic.page.request.post(url.replace(/watch\/(\w+).*/, 'api/v1/meetings/$1/token'), { data: {} })
  assert.equal(joinToken.status(), 404, 'the link lets no viewer join')

  const ben = await open(t, cr, 'Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, prepare: record })
  await sameSecurityCode([ann, ben])
  await watches(vic, [ann, ben])
  await showsText(ben, 'Broadcast')
  assert.ok(await linkOf(ben))
  await ben.do(() => window.sotto.leave())
  await sameSecurityCode([ann])
  await watches(vic, [ann])
  assert.equal((await viewerState(vic)).alarms, 0)

  await revoke(ann)
  await showsText(vic, 'A host has revoked this viewer link.')
  await until('the link has no row', async () => !await linkOf(ann))
  assert.deepEqual((await ann.encryption()).alarms, [])
  assert.equal(await server.metric('sotto_signaling_e2ee_fallbacks_total'), 0)
  assert.ok(sent.length > 10 && !sent.join().includes(secret), 'the secret reaches no server')
})

test('Firefox watches, and the link outlives a reload of its lone host, its maker and a restart of the group', inSuite, async (t) => {
  const ff = await firefox()
  t.after(() => ff.close())
  const { ann, room } = await hostMeeting(t)
  const url = await copyViewerLink(ann)
  const vic = await open(t, ff, 'Vic', url)
  await watches(vic, [ann])

  await ann.page.reload()
  await sameSecurityCode([ann])
  await watches(vic, [ann])
  assert.equal(await copyViewerLink(ann), url)

  const ben = await joinAs(t, room, 'Ben', 784)
  await sameSecurityCode([ann, ben])
  await ann.do(() => window.sotto.ask('encryption', { policy: 'required' }))
  await until('the group has restarted', async () => (await ben.encryption()).log.some((change) => change.kind === 'restarted'))
  await sameSecurityCode([ann, ben])
  await watches(vic, [ann, ben])

  const [{ me }, { connector }] = [await ben.state(), await linkOf(ben)]
  await ann.do((participant) => window.sotto.ask('moderate', { action: 'make-host', participant }), me)
  await ann.do(() => window.sotto.leave())
  await sameSecurityCode([ben])
  await until('Ben vouches for the leaf', async () => (await linkOf(ben)).connector.admittedBy === me)
  if (connector.admittedBy !== me) assert.notEqual((await linkOf(ben)).connector.key, connector.key)
  await watches(vic, [ben])
  assert.equal(await copyViewerLink(ben), url.split('&')[0], 'without the seed, a host copies the link without its part for questions')
  assert.deepEqual([(await ben.encryption()).alarms, (await viewerState(vic)).alarms], [[], 0])

  await ben.do(() => window.sotto.ask('end', {}))
  await showsText(vic, 'The broadcast has ended')
})

test('the link continues after a restart of the server, and its host is told when a crash ends it', inSuite, async (t) => {
  const { ann } = await hostMeeting(t)
  const url = await copyViewerLink(ann)
  const vic = await open(t, cr, 'Vic', url)
  await watches(vic, [ann])

  server.child.kill('SIGTERM')
  await server.gone
  await server.start()
  await showsText(vic, 'The server reports that the broadcast has restarted.')
  await shoot(vic, 'restarted')
  await vic.page.click('[data-action=again]')
  await watches(vic, [ann])
  assert.equal(await copyViewerLink(ann), url)
  assert.deepEqual([(await ann.encryption()).alarms, (await viewerState(vic)).alarms], [[], 0])

  await vic.page.goto('about:blank')
  await server.kill()
  await server.start()
  await showsText(ann, 'The viewer link has ended')
  assert.equal(await linkOf(ann), undefined)
})

test('a late key loses no frame, and a forged or repeated key is refused and counted', inSuite, async (t) => {
  const { ann } = await hostMeeting(t)
  const url = await copyViewerLink(ann)
  const seen = []
  let change = async (keys) => keys
  const prepare = (page) => page.route('**/keys?*', async (route) => {
    const response = await route.fetch().catch(() => null)
    if (!response?.ok()) return response ? route.fulfill({ response }) : undefined
    const { keys } = await response.json()
    seen.push(...keys)
    return route.fulfill({ json: { keys: keys.length > 0 ? await change(keys) : keys } }).catch(() => undefined)
  })
  const vic = await open(t, cr, 'Vic', url, { prepare })
  await watches(vic, [ann])
  const rekey = async () => {
    const { epoch } = await ann.encryption()
    await ann.do((current) => window.sotto.ask('e2ee.reset', { epoch: current }), epoch)
    await until('a new epoch', async () => (await ann.encryption()).epoch > epoch)
  }

  const { keyFrames } = await videoStats(vic)
  change = (keys) => pause(1200, keys)
  await rekey()
  await pause(2500)
  await watches(vic, [ann])
  assert.equal((await videoStats(vic)).keyFrames, keyFrames, 'a dropped frame would need a key frame')
  await shootInBothLanguages(vic, 'watch')
  await shootInBothLanguages(ann, 'host')

  for (const [kind, text, forge] of [
    ['rollback', 'return to an old key', (keys) => [seen[0], ...keys]],
    ['key', 'a key that is not authentic', (keys) => keys.map((key) => key.slice(0, 30) + (key[30] === 'A' ? 'B' : 'A') + key.slice(31))],
  ]) {
    change = forge
    await rekey()
    await showsText(vic, text)
    await until(`the node counts ${kind}`, async () => await server.metric(`sotto_signaling_e2ee_alarms_total{kind="${kind}"}`) === 1)
  }
  await shoot(vic, 'alarm')
  await pause(3000)
  const { frames } = await videoStats(vic)
  await pause(1500)
  assert.equal((await videoStats(vic)).frames, frames, 'nothing plays without an authentic key')
})

test('viewers do not hear a breakout room, and a removal closes the link', inSuite, async (t) => {
  const { ann, room } = await hostMeeting(t)
  const ben = await joinAs(t, room, 'Ben', 784)
  await sameSecurityCode([ann, ben])
  const vic = await open(t, cr, 'Vic', await copyViewerLink(ann))
  await watches(vic, [ann, ben])
  const { me } = await ben.state()
  await ann.do((id) => window.sotto.ask('breakout.open', { rooms: [{ name: 'Side', participants: [id] }] }), me)
  await until('Ben is alone', async () => !(await ben.names()).includes('Ann'))
  await ben.do(() => window.sotto.panel('people'))
  await showsText(ben, 'Anyone with the link can watch and listen')
  await until('Vic no longer hears Ben', async () => !(await hearTones(vic)).some((tone) => Math.abs(tone - ben.tone) <= 12))
  const countPackets = () => vic.do(async () => [...(await window.sotto.pc.getStats()).values()].filter((s) => s.type === 'inbound-rtp' && s.kind === 'audio').map((s) => s.packetsReceived))
  const first = await countPackets()
  await pause(1500)
  assert.equal((await countPackets()).filter((n, i) => n > first[i]).length, 1, 'only the audio of the main room arrives')
  assert.equal((await viewerState(vic)).sender, 'Ann')

  await ann.do(() => window.sotto.ask('breakout.close', {}))
  await watches(vic, [ann, ben])
  await ann.do((participant) => window.sotto.ask('moderate', { action: 'remove', participant }), me)
  await showsText(ann, 'the viewer link admits no new viewers')
})

test('the page says why it cannot play, and Zero-Trust has no link', inSuite, async (t) => {
  const { ann } = await hostMeeting(t)
  const url = await copyViewerLink(ann)
  await showsText(await open(t, cr, 'Cut', url.split('&')[0].slice(0, -5)), 'This viewer link is incomplete.')
  const prepare = (page) => page.addInitScript(() => { delete window.RTCRtpScriptTransform; delete RTCRtpSender.prototype.createEncodedStreams })
  await showsText(await open(t, cr, 'Old', url, { prepare }), 'This browser cannot decrypt the broadcast.')
  await assert.rejects(ann.do(() => window.sotto.ask('encryption', { policy: 'required', zeroTrust: true })), /viewer link/)

  await revoke(ann)
  const late = await open(t, cr, 'Late', url)
  await showsText(late, 'This viewer link was revoked, or its meeting has ended.')
  await shootInBothLanguages(late, 'revoked')
  assert.notEqual(await copyViewerLink(ann), url)
  await revoke(ann)
  await until('the link has no row', async () => !await linkOf(ann))

  await ann.do(() => window.sotto.ask('encryption', { policy: 'required', zeroTrust: true }))
  await until('Zero-Trust', async () => (await ann.encryption()).pin === 'zero-trust')
  await clickCopyViewerLink(ann)
  await showsText(ann, 'A Zero-Trust meeting cannot have a viewer link.')
})

test('a link and the released client exclude each other, as the SDK reports', { timeout, skip: unless('e2ee') || needsCommit(releaseOfVersion1) }, async (t) => {
  const [host, released] = [await open(t, cr, 'Ann', site.origin, { tone: 523, hue: 200 }), await open(t, cr, 'Rel', site.origin)]
  const post = async (path, data) => (await host.page.request.post(server.url + path, { data })).json()
  const { room, hostToken } = await post('/api/v1/meetings', { guarded: false })
  const enter = async (person, bundle, request, options) => person.do(async ([path, all]) => {
    try {
      window.meeting = await (await import(path)).join(all)
      return 'joined'
    } catch (e) {
      return e.code ?? String(e)
    }
  }, [bundle, { server: server.url, name: person.name, token: (await post(`/api/v1/meetings/${room}/token`, request)).token, ...options }])
  const hasMembers = (count) => until(`${count} members`, () => host.do((n) => window.meeting.encryption.members.length === n, count))
  const obtainLink = () => host.do(() => window.meeting.viewerLink().catch((e) => e.code))

  assert.equal(await enter(host, `${server.url}/sdk/v1/sotto.js`, { hostToken }, { microphone: true, camera: true }), 'joined')
  assert.equal(await enter(released, '/released.js', {}), 'joined')
  await hasMembers(2)
  assert.equal(await obtainLink(), 'viewer_link_outdated')

  await released.do(() => window.meeting.leave())
  await hasMembers(1)

  // As the longest member, a client of version 1 would be the first to be asked for commits.
  const older = await open(t, cr, 'Old', site.origin)
  assert.equal(await enter(older, '/version1.js', { hostToken }), 'joined')
  await host.do(() => window.meeting.leave())
  assert.equal(await enter(host, `${server.url}/sdk/v1/sotto.js`, { hostToken }, { microphone: true, camera: true }), 'joined')
  await hasMembers(2)
  for (const [maker, copier, hasRoomId] of [[host, host, false], [host, older, true], [older, host, true]]) {
    await maker.do(() => window.meeting.viewerLink())
    await until('both have the link', () => copier.do(() => window.meeting.encryption.members.length === 3))
    const url = await copier.do(() => window.meeting.viewerLink())
    assert.equal(url.includes(room), hasRoomId)
    const viewer = await open(t, cr, 'Val', url)
    assert.equal(await enter(released, '/version1.js', {}), 'joined')
    await hasMembers(4)
    await released.do(() => window.meeting.leave())
    await hasMembers(3)
    await watches(viewer, [host])
    assert.equal((await viewerState(viewer)).alarms, 0)
    assert.deepEqual(await older.do(() => window.meeting.encryption.alarms), [])
    await older.do(() => window.meeting.revokeViewerLink())
    await hasMembers(2)
  }
  await older.do(() => window.meeting.leave())
  await hasMembers(1)

  const vic = await open(t, cr, 'Vic', await obtainLink())
  await watches(vic, [host])
  assert.equal(await enter(released, '/released.js', {}), 'unsupported_version')
  await watches(vic, [host])

  await host.do(() => window.meeting.revokeViewerLink())
  await showsText(vic, 'A host has revoked this viewer link.')
  assert.equal(await enter(released, '/released.js', {}), 'joined')
  await hasMembers(2)
})

test('the policy on guests ends a viewer link, and it and the switch refuse a new one', { timeout }, async (t) => {
  const { ann } = await hostMeeting(t)
  const viewer = await open(t, cr, 'Viewer', await copyViewerLink(ann))
  await watches(viewer, [ann])
  t.after(() => Promise.all([runCtl(server, 'policy', 'set', '--guests'), runCtl(server, 'features', 'set', 'broadcasts=inherit')]))
  const expectRefusal = async () => {
    const notice = ann.page.getByText('does not allow you to create a viewer link').first()
    await notice.waitFor({ state: 'detached' })
    await clickCopyViewerLink(ann)
    await notice.waitFor()
  }
  await runCtl(server, 'policy', 'set', '--no-guests')
  await showsText(viewer, 'no longer allows viewer links')
  await viewer.page.screenshot({ path: join(pictures, 'viewer-link-disallowed.png') })
  await until('the link leaves the group', async () => !await linkOf(ann))
  await expectRefusal()
  await runCtl(server, 'features', 'set', 'broadcasts=off')
  await runCtl(server, 'policy', 'set', '--guests')
  await expectRefusal()
})
