// The last release's SDK bundle and the browser profiles of all releases work with the current server and web client.
// test/compat has the other compatibility tests.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { chromium, link, root, Server, until } from '../../lab/index.ts'
import { Device } from '../../messaging/messaging.mjs'
import { readReleased, serveReleasedClient } from '../../lab/released.mjs'
import { needsCommit } from '../../lab/require.mjs'

const releases = readdirSync(join(root, 'test/compat/testdata/releases'))
const lastRelease = 'ce460697'
const timeout = 300_000

// It has neither end-to-end encryption nor messaging. devicepolicy.test.mjs opens its browser profile.
const firstRelease = '996f668'

/** Serves the released bundle, as a site would have copied it, and an empty page. */
async function serveSite(release) {
  const bundle = readReleased(release, '/sdk/sotto.js')
  const site = createServer((request, response) => {
    const [type, body] = request.url === '/sotto.js' ? ['text/javascript', bundle] : ['text/html', '<!doctype html><video></video>']
    response.writeHead(200, { 'content-type': type }).end(body)
  }).listen(0, '127.0.0.1')
  await once(site, 'listening')
  return site
}

async function meetWithBundle(t, release) {
  const site = await serveSite(release)
  t.after(() => site.close().closeAllConnections())
  const origin = `http://localhost:${site.address().port}`
  const server = new Server(`[server]\nembedders = ["${origin}"]\n`)
  await server.start()
  t.after(() => server.stop())
  const browser = await chromium()
  t.after(() => browser.close())

  // The site's back end would make these two requests.
  const ann = await browser.person('Ann', `${origin}/`, { tone: 523, hue: 200, width: 320, height: 180 })
  const post = async (path, data) => (await ann.page.request.post(server.url + path, { data })).json()
  const { room } = await post('/api/v1/meetings', { guarded: false })
  execFileSync(server.binary, ['ctl', '-data', server.data, 'encryption', 'set', '--', room, 'required'])
  const { token } = await post(`/api/v1/meetings/${room}/token`, { name: 'Ann' })
  await ann.do(async (options) => {
    const { join } = await import('/sotto.js')
    window.meeting = await join({ ...options, name: 'Ann', microphone: true, camera: true })
  }, { server: server.url, token })

  const ben = await browser.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, width: 320, height: 180 })
  await ben.seesAndHears([ann])

  const id = await until('Ann lists Ben', () => ann.do(() => window.meeting.people.find((p) => p.name === 'Ben')?.id))
  await ann.do((participant) => { window.meeting.show(document.querySelector('video'), participant) }, id)
  await until("Ann plays Ben's video", () => ann.do(() => document.querySelector('video').getVideoPlaybackQuality().totalVideoFrames > 10))
  await until("Ann plays Ben's audio", async () => {
    const tones = await ann.do(() => Promise.all([...document.querySelectorAll('audio')].map((audio) => window.lab.loudest(audio.srcObject))))
    return tones.some((tone) => Math.abs(tone - ben.tone) <= 12)
  })

  await until('Ann and Ben show one security code', async () => {
    const statuses = await Promise.all([ann.do(() => window.meeting.encryption), ben.encryption()])
    const { code } = statuses[0]
    for (const { mode, members, alarms, code: shown } of statuses) assert.deepEqual([mode, members.length, alarms, shown], ['encrypted', 2, [], code])
    return code
  })

  await ben.do(() => window.sotto.chat('hello'))
  const message = await until("Ann receives Ben's message", () => ann.do(() => window.meeting.chat[0]))
  assert.equal(message.text, 'hello')
  await ann.do(() => window.meeting.leave())
  await until('Ben sees Ann leave', async () => (await ben.names()).length === 1)
}

async function upgradeProfile(t, release) {
  const server = new Server()
  await server.start()
  t.after(() => server.stop())
  const browser = await chromium()
  t.after(() => browser.close())
  const alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  const bob = await Device.open(browser, server, 'Bob Ito', '/', { prepare: (page) => serveReleasedClient(page, release) })
  await bob.signUp(await alice.invite(bob.email))
  await alice.page.goto(`${server.url}/messages`)
  await alice.createGroup('Plans', ['Bob'])

  // These selectors are those of the release; the methods of Device follow the current client.
  const { page } = bob
  const send = async (text) => {
    await page.fill('.msg-main textarea', text)
    await page.keyboard.press('Enter')
  }
  await page.goto(`${server.url}/messages`)
  await page.click('.msg-space:has-text("Plans")')
  await send('sent before')
  await alice.row('sent before')
  await alice.act('sent before', 'message-menu', 'quote')
  await alice.send('quoted')
  // That release shows the text fallback of a quote.
  const quote = release === '812db1cf' ? 'blockquote:has-text("Bob Ito") a[href*="?message="]' : '.msg-quote:has-text("Bob Ito")'
  await page.waitForSelector(`.msg-row:has-text("quoted") ${quote}`)
  await page.route('**/spaces/*/messages', (route) => route.abort())
  await send('left in the outbox')
  await page.reload()
  await page.waitForSelector('.msg-row.pending:has-text("left in the outbox")')
  const readDevice = () => page.evaluate(async () => (await window.sotto.account.settled()).device)
  const [device, space] = [await readDevice(), page.url()]
  assert.ok(device)
  assert.ok(readReleased(release, '/index.html').includes(await page.getAttribute('script[src]', 'src')), 'the release runs')

  await page.goto('about:blank')
  await Promise.all([page.unrouteAll(), page.context().unrouteAll()])
  await alice.shows(['sent before', 'quoted'])
  await page.goto(space)
  assert.equal(await readDevice(), device)
  for (const user of [alice, bob]) await user.shows(['sent before', 'quoted', 'left in the outbox'])
  await bob.account('rename', 'Robert Ito') // uses the device key and the refresh token
  await bob.send('sent after')
  await alice.row('sent after')
}

test(`the SDK bundle of ${lastRelease} exchanges audio, video and chat with the current web client`, { skip: needsCommit(lastRelease), timeout }, (t) => meetWithBundle(t, lastRelease))

for (const release of releases.filter((name) => name !== firstRelease)) {
  test(`a browser profile of ${release} stays signed in, and sends its outbox`, { skip: needsCommit(release), timeout }, (t) => upgradeProfile(t, release))
}
