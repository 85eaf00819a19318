// A meeting made with New meeting keeps its encryption until a host decides otherwise.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { agree, decline, isAsked } from './consent.mjs'
import { admitUnencrypted, allowStreams } from './guard.mjs'
import { chromium, link, pictures, root, Server, until } from '../../lab/index.ts'

const server = new Server('[recording]\nenabled = true\nconnector = false\n[streaming]\ndestinations = ["Intranet=rtmp://127.0.0.1:9/live/key"]\n')
const small = { tone: 523, hue: 200, width: 160, height: 90, fps: 4 }
const timeout = 180_000
const withoutEncryption = (page) => page.addInitScript(() => { delete window.RTCRtpScriptTransform; delete RTCRtpSender.prototype.createEncodedStreams })
let cr

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

const shot = (p, name) => p.page.screenshot({ path: join(pictures, `guard-${name}.png`), animations: 'disabled' })
const lock = (p, protection) => p.page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached', timeout: 60_000 })
const ctl = (...args) => spawnSync(server.binary, ['ctl', '-data', server.data, ...args], { encoding: 'utf8' })

async function openPage(t, name, url, prepare) {
  const person = await cr.person(name, url, { ...small, prepare })
  t.after(() => person.close())
  return person
}

async function createMeeting(t, lang, prepare) {
  const host = await openPage(t, 'Ann', `${server.url}/?lang=${lang}`, prepare)
  await host.page.fill('#name', 'Ann')
  await host.page.click('[data-action=new]')
  await host.page.click('[data-action=join]')
  return { host, room: new URL(host.page.url()).pathname.split('/').pop() }
}

// Row ME2.
test('a guest, WHIP, WHEP and the operator cannot end the encryption', { timeout }, async (t) => {
  const { host, room } = await createMeeting(t, 'en')
  await lock(host, 'encrypted')
  assert.match(ctl('conferences', 'get', room).stdout, /by participants \(preferred, guarded\)/)
  for (const args of [['recording', 'start', room], ['encryption', 'set', room, 'off']]) assert.match(ctl(...args).stderr, /guarded, so only a host can/)

  const offer = (path, file) => host.do(async ([url, body]) => {
    const response = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/sdp' }, body })
    if (response.ok) await fetch(response.headers.get('location'), { method: 'DELETE' })
    return `${response.status} ${await response.text()}`
  }, [`/${path}/${room}`, readFileSync(join(root, 'signaling/whip/testdata', file), 'utf8')])
  assert.match(await offer('whip', 'own-credentials.sdp'), /^403 .*no host has allowed unencrypted WHIP publishers/)
  assert.match(await offer('whep', 'whep-vp8-only.sdp'), /^403 .*no host has allowed unencrypted viewers/)
  assert.equal(await server.metric('sotto_signaling_e2ee_guard_refusals_total'), 4)
  assert.match(ctl('stream', 'start', room, 'Intranet').stderr, /no host has allowed unencrypted viewers/)

  await host.do(() => window.sotto.setDoor({ lobby: true }))
  const old = await openPage(t, 'Olga', link(server, room, 'Olga').replace('lang=en', 'lang=ja'), withoutEncryption)
  await old.meets('.unencrypted-wait', '主催者の同意が必要です')
  await shot(old, 'guest-ja')
  await openPage(t, 'Ben', link(server, room, 'Ben'))
  await host.meets('.strip.knocks', '2 people are waiting, 1 without')
  await host.do(() => window.sotto.state.panel || window.sotto.panel('people'))
  await shot(host, 'list-en')
  await host.page.click('.strip.knocks [data-action=admit]')
  await until('Ben has joined', async () => (await host.names()).includes('Ben'))
  await host.do(() => window.sotto.setDoor({ lobby: false }))
  await host.page.click('[data-action=admit-unencrypted]')
  await decline(host)
  assert.deepEqual(await host.do(() => window.sotto.state.knocks.map((k) => k.name)), ['Olga'])
  assert.equal(await server.metric('sotto_signaling_e2ee_fallbacks_total'), 0)

  await allowStreams(host, { publishers: true })
  assert.match(await offer('whip', 'own-credentials.sdp'), /^201 /)
  assert.match(await offer('whep', 'whep-vp8-only.sdp'), /^403 /)
  await host.page.click('[data-action=encryption]')
  await shot(host, 'streams-en')
})

test('a host whose browser cannot encrypt decides before joining', { timeout }, async (t) => {
  const { host, room } = await createMeeting(t, 'ja', withoutEncryption)
  await host.page.waitForSelector('[data-action=join-unencrypted]')
  await shot(host, 'host-ja')
  assert.deepEqual(await server.people(room), {})
  await host.page.click('[data-action=join-unencrypted]')
  await lock(host, 'fallback')
  assert.equal(await isAsked(host), false)

  const old = await openPage(t, 'Olga', link(server, room, 'Olga'), withoutEncryption)
  await old.meets('.unencrypted-wait', 'a host must agree')
  assert.ok(await old.page.isHidden('[data-action=join-unencrypted]'))
  await shot(old, 'guest-en')
  await host.do(() => window.sotto.state.panel || window.sotto.panel('people'))
  await host.meets('.waiting', 'Olga')
  await shot(host, 'list-ja')
  await admitUnencrypted(host)
  await agree(old)
  assert.deepEqual(await host.names(), ['Ann', 'Olga'])
})
