// A removal and the end of a meeting reach a browser that is offline: the web client, and the SDK of each release.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, link, pictures, root, Server, until } from '../../lab/index.ts'
import { needsCommit } from '../../lab/require.mjs'

const server = new Server()
const small = { width: 320, height: 180 }
const timeout = 180_000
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

/** Lets a test take the page's WebSockets away, and see its devices. Without `resumes`, the session is as good as expired. */
function addNetworkSwitch() {
  const sockets = []
  const network = window.network = { down: false, resumes: true, tracks: [] }
  window.WebSocket = class extends WebSocket {
    constructor(url, protocols) {
      super(network.down ? String(url).replace('/ws', '/unreachable') : url, protocols)
      sockets.push(this)
    }

    send(frame) { super.send(network.resumes ? frame : frame.replace('"resumeToken":"', '"resumeToken":"x')) }
  }
  network.cut = () => {
    network.down = true
    for (const socket of sockets.splice(0)) socket.close()
  }
  const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices)
  navigator.mediaDevices.getUserMedia = async (wanted) => {
    const stream = await open(wanted)
    network.tracks.push(...stream.getTracks())
    return stream
  }
}

const prepare = (page) => page.addInitScript(addNetworkSwitch)

/** Serves an application's page with a bundle of the SDK. */
async function serveSite(page, bundle) {
  await prepare(page)
  await page.route('**/site/', (route) => route.fulfill({ body: '<!doctype html><body>', contentType: 'text/html' }))
  await page.route('**/site/sotto.js', (route) => route.fulfill({ body: bundle, contentType: 'text/javascript' }))
  await page.context().grantPermissions(['camera', 'microphone', 'local-network-access']) // the page counts as a public site
}

async function openMeeting(t) {
  const host = await cr.person('Host', `${server.url}/?lang=en`, { tone: 523, hue: 200, ...small })
  t.after(() => host.close())
  await host.page.fill('#name', 'Host')
  await host.page.click('[data-action=new]')
  await host.page.click('[data-action=join]')
  await until('the host is in', async () => (await host.names()).length === 1)
  return { host, room: new URL(host.page.url()).pathname.split('/').pop() }
}

/** Takes the guest offline, lets the host act, and checks that the guest's devices go off and that it stays out. */
async function actDuringOutage({ host, room }, guest, action, resumes, hasStopped) {
  const { id } = await until('the guest is in', async () => (await server.people(room)).Guest)
  await until('its devices are on', () => guest.do(() => window.network.tracks.some((track) => track.readyState === 'live')))
  await until('the host lists it', async () => (await host.names()).includes('Guest'))
  const joins = await server.metric('sotto_signaling_joins_total')
  await guest.do((given) => Object.assign(window.network, given).cut(), { resumes })
  await until('the guest is disconnected', async () => !(await server.people(room)).Guest.connected)
  await host.do((request) => window.sotto.ask(...request).catch(() => undefined), action === 'removed' ? ['moderate', { action: 'remove', participant: id }] : ['end', {}])
  await guest.do(() => { window.network.down = false })
  await until(`the guest knows that it is ${action}`, hasStopped)
  await until('its devices are off', () => guest.do(() => window.network.tracks.every((track) => track.readyState === 'ended')))
  assert.equal(await server.metric('sotto_signaling_joins_total'), joins)
}

const titles = { removed: 'You were removed from the meeting', ended: 'The meeting has ended' }

for (const [action, title] of Object.entries(titles)) {
  for (const resumes of [true, false]) {
    test(`the web client is ${action} while offline, and learns it from its ${resumes ? 'resume' : 'rejoin'}`, { timeout }, async (t) => {
      const meeting = await openMeeting(t)
      const guest = await cr.person('Guest', link(server, meeting.room, 'Guest'), { tone: 784, hue: 30, prepare, ...small })
      t.after(() => guest.close())
      await actDuringOutage(meeting, guest, action, resumes, () => guest.page.getByText(title).first().isVisible())
      await guest.page.screenshot({ path: join(pictures, `offline-${action}.png`) })
    })
  }

  for (const release of ['this version', 'ce460697']) {
    const current = release === 'this version'
    test(`the SDK of ${release} is ${action} while offline`, { timeout, skip: !current && needsCommit(release) }, async (t) => {
      const meeting = await openMeeting(t)
      const bundle = current ? readFileSync(join(root, 'web/dist/sdk/sotto.js')) : execFileSync('git', ['show', `${release}:web/dist/sdk/sotto.js`], { cwd: root, maxBuffer: 1 << 26 })
      const guest = await cr.person('Guest', `${server.url}/site/`, { tone: 784, hue: 30, prepare: (page) => serveSite(page, bundle), ...small })
      t.after(() => guest.close())
      await guest.do(async ({ url, room }) => {
        const sdk = await import(`${url}/site/sotto.js`)
        const token = async () => (await (await fetch(`/api/v1/meetings/${room}/token`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' })).json()).token
        const joined = await sdk.join({ server: url, token, name: 'Guest', microphone: true, camera: true })
        joined.on('over', (over) => { window.over = over })
      }, { url: server.url, room: meeting.room })
      await actDuringOutage(meeting, guest, action, !current, async () => JSON.stringify(await guest.do(() => window.over ?? '')).includes(action))
    })
  }
}
