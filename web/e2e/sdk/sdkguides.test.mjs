// The first examples of the SDK's guides send a node no plaintext. Only the server's name and the room ID are replaced in them.
// The evidence is what the WebSocket carries, the node's count of RTP packets, and what a guest without keys decodes.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { agree, countPackets, withoutTransforms } from '../core/e2ee/consent.mjs'
import { readExample, recordSent } from '../lab/guides.mjs'
import { chromium, link, root, Server, until } from '../lab/index.ts'

const site = 'http://localhost:5180'
const server = new Server(`[server]\nembedders = ["${site}"]\n`)
const options = { timeout: 300_000 }
const secret = 'a secret'
const guide = 'docs/develop/sdk.md'
const readme = 'web/sdk/README.md'
const people = []
let browser
/** What the site serves. */
let served = { html: '', token: '' }

const pages = createServer((request, response) => {
  response.setHeader('content-type', 'text/html').end(request.url === '/join-token' ? served.token : served.html)
})

before(async () => {
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0' // the server's certificate is self-signed
  await server.start()
  pages.listen(5180, '127.0.0.1')
  browser = await chromium()
}, options)

afterEach(() => Promise.all(people.splice(0).map((person) => person.close())))

after(async () => {
  pages.close()
  await browser?.close()
  await server.stop()
})

async function post(path, body, headers = {}) {
  const response = await fetch(`${server.url}/api/v1${path}`, { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) })
  assert.ok(response.ok, await response.clone().text())
  return response.json()
}

/** Opens a page, and keeps what it sends, its warnings and its open `confirm` questions. */
async function open(name, url, canEncrypt = true) {
  const seen = { sent: [], warnings: [], questions: [] }
  const person = await browser.person(name, url, {
    tone: 523, hue: 30, width: 160, height: 90, fps: 6,
    async prepare(page) {
      seen.sent = recordSent(page)
      page.on('console', (message) => message.type() === 'warning' && seen.warnings.push(message.text()))
      await page.exposeFunction('noteQuestion', (text) => void seen.questions.push(text))
      await page.addInitScript(() => { window.confirm = (text) => window.noteQuestion(text) && false }) // the user declines
      if (!canEncrypt) await page.addInitScript(withoutTransforms)
    },
  })
  people.push(person)
  return Object.assign(person, seen)
}

/** Opens a page of the site that has the given HTML, the package under its name, and the guide's `fetchToken`. */
async function openSite(room, html, { canEncrypt = true, hostToken = '' } = {}) {
  const imports = { '@sotto-edge/sdk': `${server.url}/sdk/v1/sotto.js` }
  served = {
    token: (await post(`/meetings/${room}/token`, hostToken ? { hostToken } : {})).token,
    html: `<!doctype html><script type="importmap">${JSON.stringify({ imports })}</script>
      <script>${readExample(guide, 'js', 'async function fetchToken')}</script><body>
      ${html.replaceAll('https://meet.example.org', server.url).replaceAll('k3j5a-qq2mz-7xw4c-ab2de-fghi2j', room)}`,
  }
  return open('Mio Tanaka', site, canEncrypt)
}

const wrapModule = (code) => `<script type="module">${code}</script>`

/** Returns what the tests need of an example that has joined through `join()`. */
async function driveMeeting(person) {
  await until('the example has joined', () => person.do(() => window.meeting?.connection.media === 'connected'))
  await person.do(() => Promise.all([window.meeting.set('microphone', true), window.meeting.set('camera', true)]))
  return {
    person, id: await person.do(() => window.meeting.me),
    readMode: () => person.do(() => window.meeting.encryption.mode),
    say: () => person.do((text) => window.meeting.say(text).catch((e) => e.code), secret),
    isAsked: () => person.questions.length > 0,
    agree: () => person.do(() => window.meeting.agree(window.meeting.pendingConsent)),
  }
}

/** The same for the meeting room, in a frame or a page of its own. */
async function driveRoom(person, frame) {
  await frame.waitForSelector('.room-encryption[data-encryption=encrypted]')
  await frame.fill('input[name=name]', person.name, { timeout: 1000 }).catch(() => {}) // a token can fix the name
  await frame.click('[data-action=join]')
  await until('the example has joined', () => frame.evaluate(() => window.sotto.state.media === 'connected'))
  return {
    person, id: await frame.evaluate(() => window.sotto.state.me),
    readMode: () => frame.evaluate(() => window.sotto.state.encryption.mode),
    say: () => frame.evaluate((text) => window.sotto.chat(text), secret),
    isAsked: () => frame.evaluate(() => document.querySelector('dialog[data-dialog=consent][open]') !== null),
    agree: () => agree({ page: { evaluate: (f, a) => frame.evaluate(f, a), click: (selector) => frame.dispatchEvent(selector, 'click') } }),
  }
}

const startMeeting = (code) => async (room) => driveMeeting(await openSite(room, wrapModule(`${code}\nwindow.meeting = meeting`)))
const startElement = (html) => async (room) => {
  const person = await openSite(room, `<style>sotto-room { height: 40rem }</style>${html}`)
  return driveRoom(person, await until('the frame', () => person.page.frames().find((frame) => frame.url().includes('/embed/'))))
}

const examples = {
  'the guide’s element': startElement(readExample(guide, 'html')),
  'the guide’s join()': startMeeting(readExample(guide, 'js', 'await join(')),
  'the package’s element': startElement(wrapModule('import "@sotto-edge/sdk"') + readExample(readme, 'html')),
  'the package’s join()': startMeeting(readExample(readme, 'ts')),
}

async function waitForMedia(room, id) {
  const earlier = await countPackets(server, room, id)
  await until('media reaches the node', async () => (await countPackets(server, room, id)).audio > earlier.audio + 5)
}

async function checkEncrypted(room, example) {
  await waitForMedia(room, example.id)
  await example.say()
  await until('the chat is sent', () => example.person.sent.some((text) => text.includes('"type":"chat"')))
  assert.equal(await example.readMode(), 'encrypted')
  assert.deepEqual(example.person.sent.filter((text) => text.includes(secret)), [])
}

async function checkSilent(room, example) {
  await until('the user is asked', example.isAsked)
  await sleep(2000) // for the pacer's queue
  const earlier = await countPackets(server, room, example.id)
  await example.say()
  await sleep(2000)
  assert.deepEqual(await countPackets(server, room, example.id), earlier)
  assert.deepEqual(example.person.sent.filter((text) => text.includes(secret)), [])
}

const countDecoded = async (guest) => Object.entries(await guest.received()).reduce((sum, [name, { packets, frames }]) => sum + (name.endsWith('microphone') ? packets : frames), 0)

for (const [name, start] of Object.entries(examples)) {
  test(`${name} stays encrypted when a guest without encryption comes`, options, async () => {
    const { room } = await post('/meetings', {})
    const example = await start(room)
    const guest = await open('Olga', link(server, room, 'Olga'), false)
    await until('the guest waits for a host', () => guest.do(() => window.sotto.state.unencryptedWait === 'guest'))
    await checkEncrypted(room, example)
  })

  test(`${name} waits for consent when an unguarded room falls back`, options, async () => {
    const { room } = await post('/meetings', { guarded: false })
    const example = await start(room)
    await checkEncrypted(room, example)
    const guest = await open('Olga', link(server, room, 'Olga'), false)
    await agree(guest)
    await checkSilent(room, example)
    assert.equal(await countDecoded(guest), 0)

    await example.agree()
    await until('the guest gets plaintext', async () => await countDecoded(guest) > 0)
    await example.say()
    await until('the chat is plaintext', () => example.person.sent.some((text) => text.includes(secret)))
  })
}

test('the guide’s join() is asked in a room that was never encrypted', options, async () => {
  const { room } = await post('/meetings', { encryption: 'off' })
  const example = await examples['the guide’s join()'](room)
  await checkSilent(room, example)
  assert.deepEqual(await countPackets(server, room, example.id), { audio: 0, video: 0 })
  assert.deepEqual(example.person.warnings.filter((text) => text.startsWith('Sotto')), [])
})

test('the back end’s first example makes a room that refuses a guest without encryption', options, async () => {
  const apiKey = String(execFileSync(server.binary, ['ctl', '--data', server.data, 'application-keys', 'create', 'clinic', '--require-encryption'])).trim()
  const code = readExample('docs/develop/integrating.md', 'js').replace('https://meet.example.org', server.url)
    .replace('@sotto-edge/sdk/server', pathToFileURL(join(root, 'web/dist/sdk/server.js')).href)
  const made = await import(`data:text/javascript,${encodeURIComponent(`const apiKey = '${apiKey}'\n${code}\nexport { room, link }`)}`)
  const person = await open('Mio', made.link)
  const example = await driveRoom(person, person.page.mainFrame())
  const guest = await open('Olga', made.link, false)
  await guest.page.waitForSelector('.room-encryption[data-encryption=refused]')
  await waitForMedia(made.room, example.id)
  assert.equal(await example.readMode(), 'encrypted')
})

/** Joins without any listener. The page's `outcome` is 'joined' or the error. */
const joinWith = (more) => wrapModule(`import { Meeting } from '@sotto-edge/sdk'
  window.meeting = new Meeting({ server: 'https://meet.example.org', token: fetchToken, name: 'Mio', microphone: true, ...${JSON.stringify(more)} })
  window.outcome = await window.meeting.join().then(() => 'joined', (e) => e.code + ': ' + e.message)`)
const readOutcome = (person) => until('the join ends', () => person.do(() => window.outcome))

test('a program that ignores the question is warned, and its sends name the remedy', options, async () => {
  const { room } = await post('/meetings', { encryption: 'off' })
  const person = await openSite(room, joinWith({}))
  await until('the warning', () => person.warnings.some((text) => text.includes('plaintext: true')))
  const errors = await person.do((text) => Promise.all([
    ['chat', { text }], ['poll.create', { text }], ['caption', { text, language: 'en', passage: 'p' }],
    ['whiteboard.write', { entries: [{ id: 'a', element: 'b', text }] }],
  ].map(([type, fields]) => window.meeting.ask(type, fields).catch((e) => `${e.code}: ${e.message}`))), secret)
  for (const error of errors) assert.match(error, /^e2ee_consent: .*call agree/)
  assert.deepEqual(person.sent.filter((text) => text.includes(secret)), [])
})

test('with the option plaintext, a program sends in an unencrypted room', options, async () => {
  const { room } = await post('/meetings', { encryption: 'off' })
  const example = await driveMeeting(await openSite(room, joinWith({ plaintext: true })))
  await waitForMedia(room, example.id)
  assert.equal(await example.say(), undefined)
})

test('a page that cannot encrypt joins only with the option plaintext', options, async () => {
  const unguarded = await post('/meetings', { guarded: false })
  assert.match(await readOutcome(await openSite(unguarded.room, joinWith({}), { canEncrypt: false })), /^e2ee_unsupported: .*plaintext: true/)

  const { room, hostToken } = await post('/meetings', { guarded: true })
  const guest = await openSite(room, joinWith({ plaintext: true }), { canEncrypt: false })
  await until('the guest is told why it waits', () => guest.warnings.some((text) => text.includes('until a host admits it')))
  const host = await openSite(room, joinWith({ plaintext: true }), { canEncrypt: false, hostToken })
  assert.equal(await readOutcome(host), 'joined')
  await waitForMedia(room, await host.do(() => window.meeting.me))
})
