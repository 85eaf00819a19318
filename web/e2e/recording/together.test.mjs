// Row N10: one meeting made with New meeting uses every feature that handles its media at the same time, and stays encrypted.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { agree } from '../core/e2ee/consent.mjs'
import { ffmpeg } from '../core/media/encoders.mjs'
import { chromium, link, pictures, sameSecurityCode, Server, until } from '../lab/index.ts'
import { openList, play, signIn } from './library.mjs'
import { dialIn, phoneTone } from '../sip/phone.mjs'
import { needsTool } from '../lab/require.mjs'
import { contentsOf, descendants, keepAudio, memoryOf, search, secretsOf, tapWith } from '../lab/secrets.mjs'
import { awaitLive, awaitSegment, fillStreamDialog, listenRtmp, toggleStream } from './streaming.mjs'
import { describeVideo, downloadVideo, openNewestRecording, setRecording, startMeetingSignedIn } from './video.mjs'
import { copyViewerLink, watches } from '../core/e2ee/viewers.mjs'

const site = 'rtmp://127.0.0.1:1936/live/'
const server = new Server(`[log]\nlevel = "debug"\n[media]\nloudest = 4\n[recording]\nenabled = true\n[sip]\nenabled = true\n[streaming]\ndestinations = ["Site=${site}"]\ningest_listen = ":1935"\n`)
const options = { timeout: 600_000, skip: needsTool('baresip') || needsTool('ffmpeg9') }
const small = { width: 320, height: 180, fps: 5 }
const scratch = mkdtempSync(join(tmpdir(), 'sotto-together-'))
let browser

before(async () => {
  mkdirSync(pictures, { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
}, { timeout: 120_000 })

after(async () => {
  await browser?.close()
  await server.stop()
  rmSync(scratch, { recursive: true })
})

/** Returns the kinds of secrets in the node's memory and on its disk, and in the connectors' memory. All are stopped, so that they hold the last packets. */
async function findSecrets(person) {
  const chat = randomUUID()
  await person.do((text) => window.sotto.chat(text), chat)
  await person.do(() => {
    window.audio = []
    new BroadcastChannel('frames').onmessage = ({ data }) => window.audio.push([...data])
  })
  await until('audio is kept', () => person.do(() => window.audio.length > 300))
  const all = descendants(server.child.pid)
  const connectors = descendants(server.child.pid).filter((pid) => /^[^\0]*\0(sip|streaming|recording)\0/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))).flatMap(descendants)
  for (const pid of all) process.kill(Number(pid), 'SIGSTOP')
  try {
    const frames = (await person.do(() => window.audio)).map((bytes) => Buffer.from(bytes)).filter((bytes) => new Set(bytes).size > 12)
    const secrets = { ...await secretsOf(person, chat, 0), frames }
    assert.ok(frames.length > 100 && secrets.groupSecrets.length > 10)
    return { node: search(contentsOf(server, all.filter((pid) => !connectors.includes(pid))), secrets), connectors: search(memoryOf(connectors), secrets) }
  } finally {
    for (const pid of all) process.kill(Number(pid), 'SIGCONT')
  }
}

// Rows A6, ME1, ME2, ME7 and P4.
test('a guest without encryption, WHIP, a viewer, a caller, a recording and a stream leave the meeting encrypted (N10)', options, async (t) => {
  for (const [kind, dir] of [['recorder', 'recorder'], ['telephone', 'sip'], ['streaming', 'streaming']]) await approveConnector(server, kind, join(server.data, dir, 'service.key'))
  const { host: ann, room } = await startMeetingSignedIn(browser, server, 'Ann', { tone: 523, hue: 200, ...small })
  const ben = await browser.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 90, ...small, prepare: tapWith(keepAudio) })
  await sameSecurityCode([ann, ben])
  const admit = async (text) => {
    await ann.page.locator('.strip.knocks', { hasText: text }).waitFor()
    await ann.page.click('.strip.knocks [data-action=admit]')
  }
  const hears = (tone) => until(`Ben hears ${tone} Hz`, async () => Object.values(await ben.tones()).some((hz) => Math.abs(hz - tone) <= 12))

  const prepare = (page) => page.addInitScript(() => { delete window.RTCRtpScriptTransform; delete RTCRtpSender.prototype.createEncodedStreams })
  const guest = await browser.person('Old', `${server.url}/m/${room}?name=Old&lang=en&camera=off`, { tone: 900, hue: 0, ...small, prepare })
  await guest.page.click('[data-action=join]')
  await ann.page.locator('.strip.knocks', { hasText: 'cannot use end-to-end encryption' }).waitFor()
  await ann.page.click('.strip.knocks [data-action=who]')
  await ann.page.click('[data-action=turn-away]')
  await ann.do(() => window.sotto.panel('people'))
  await guest.close()

  // Any guest can get this token.
  const { token } = await ben.do((id) => fetch(`/api/v1/meetings/${id}/token`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"name":"Studio"}' }).then((r) => r.json()), room)
  const [program, ...args] = ffmpeg(9)(`${server.url}/whip/${room}`, token)
  const encoder = spawn(program, args, { stdio: 'ignore', env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem') } })
  t.after(() => encoder.kill('SIGKILL'))
  await admit('The encoder')
  await hears(660)

  dialIn(t, await until('the meeting has a code', () => ann.do(() => window.sotto.state.code)))
  await admit('by phone')
  await hears(phoneTone)

  const viewer = await browser.person('Viewer', await copyViewerLink(ann), {})
  await watches(viewer, [{ name: 'the caller', tone: phoneTone }])
  await viewer.close() // two cores cannot carry everything

  await setRecording(ann, true)
  const rtmp = listenRtmp(`${site}key`, join(scratch, 'rtmp'))
  t.after(() => rtmp.close())
  await fillStreamDialog(ann, 'Site', 'key', 'encrypted')
  await toggleStream(ann)
  await awaitLive(ann)
  await ann.page.keyboard.press('Escape')
  await awaitSegment(rtmp.dir, [ann, ben], { picture: 'together-stream.png' })

  await sameSecurityCode([ann, ben])
  for (const person of [ann, ben]) {
    const { members, alarms } = await person.encryption()
    const connectors = members.filter((m) => m.connector).map(({ connector }) => `${connector.kind} ${connector.certification?.state ?? ''}`.trim()).sort()
    assert.deepEqual([connectors, alarms], [['recorder certified', 'streaming certified', 'streaming certified', 'telephone certified', 'viewers'], []])
  }
  await ben.do(() => window.sotto.panel('people'))
  await ben.page.screenshot({ path: join(pictures, 'together.png') })
  assert.deepEqual(await findSecrets(ben), { node: [], connectors: ['chat', 'frameKeys', 'frames', 'groupSecrets'] })
  assert.equal(await server.metric('sotto_signaling_e2ee_fallbacks_total'), 0)

  await setRecording(ann, false)
  encoder.kill('SIGINT')
  for (const { id } of await ann.do(() => window.sotto.state.people.filter((p) => p.telephone || p.destination))) await ann.do((who) => window.sotto.moderate('remove', who), id)
  await ben.close()
  const video = await downloadVideo(ann, await openNewestRecording(ann), join(scratch, 'video.mp4'))
  for (const [name, seconds] of Object.entries(describeVideo(video, [ann, ben, { name: 'caller', tone: phoneTone }, { name: 'encoder', tone: 660 }], 'together-video.png'))) {
    assert.match(seconds, /[a+]{2}/, name)
  }

  const laptop = await signIn(browser, server, 'ann@example.org')
  await openList(laptop)
  await play(laptop)
  await Promise.all([ann.close(), laptop.close()])
})

test('the same search finds the audio and the chat of an unencrypted meeting', options, async () => {
  const dan = await browser.person('Dan', `${server.url}/?lang=en&name=Dan`, { tone: 523, hue: 200, ...small, prepare: tapWith(keepAudio) })
  await dan.page.click('[data-action=new]')
  await dan.page.click('[data-action=join]')
  const eve = await browser.person('Eve', link(server, await dan.do(() => window.sotto.state.room), 'Eve'), { tone: 784, hue: 90, ...small })
  await sameSecurityCode([dan, eve])
  await dan.do(() => window.sotto.setEncryption('off'))
  await agree(dan, eve)
  await eve.seesAndHears([dan])
  assert.deepEqual((await findSecrets(dan)).node, ['chat', 'frames'])
})
