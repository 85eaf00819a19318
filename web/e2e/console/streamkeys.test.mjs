// @ts-check
// ffmpeg feeds a room with a stream key and no host, and viewers who stay see it again after each restart.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab } from './console.mjs'
import { Server, binary, until } from '../lab/index.ts'
import { needsTool, toolPath } from '../lab/require.mjs'

/**
 * @typedef {import('playwright-core').Page} Page
 * @typedef {import('node:test').TestContext} TestContext
 * @typedef {Required<import('../../src/pages/console/api/schema').Admin['CreatedStreamKey']>} StreamKey
 * @typedef {'rtmp' | 'whip'} Protocol
 */

const timeout = 400_000

/**
 * @param {TestContext} t
 * @param {string} program
 * @param {string} config
 */
async function startLab(t, program, config) {
  const lab = await ConsoleLab.start({ claim: false, server: new Server(config, { binary: join(dirname(binary), program) }) })
  t.after(() => lab.stop())
  await until('the encryption policy of the organization', () => lab.admin('POST', '/admin/v1/conferences?encryption=off'))
  return lab
}

/**
 * Runs in a page: a WHEP player that never reconnects.
 * @param {StreamKey['viewer']} viewer
 */
async function playWhep({ url, token }) {
  const pc = new RTCPeerConnection()
  document.body.replaceChildren(...['video', 'audio'].map((kind) => {
    const { track } = pc.addTransceiver(kind, { direction: 'recvonly' }).receiver
    return Object.assign(document.createElement(kind), { autoplay: true, srcObject: new MediaStream([track]), pc })
  }))
  await pc.setLocalDescription()
  const response = await fetch(url, { method: 'POST', headers: { authorization: `Bearer ${token}`, 'content-type': 'application/sdp' }, body: pc.localDescription?.sdp ?? '' })
  await pc.setRemoteDescription({ type: 'answer', sdp: await response.text() })
}

/**
 * Runs in a page, and reports whether it plays a gray level and a tone.
 * @param {{ gray: number, tone: number }} expected
 */
async function isPlaying({ gray, tone }) {
  const [video, canvas] = [document.querySelector('video'), new OffscreenCanvas(1, 1).getContext('2d')]
  if (!video?.checkVisibility() || !canvas) return false
  canvas.drawImage(video, 0, 0, 1, 1)
  const tones = await Promise.all([...document.querySelectorAll('audio')].map((audio) => window.lab.loudest(/** @type {MediaStream} */ (audio.srcObject))))
  return Math.abs((canvas.getImageData(0, 0, 1, 1).data[0] ?? 0) - gray) < 10 && tones.some((f) => Math.abs(f - tone) <= 12)
}

/**
 * @param {TestContext} t
 * @param {Protocol} protocol
 * @param {StreamKey} key
 * @param {{ gray: number, tone: number }} signal
 */
function startEncoder(t, protocol, key, { gray, tone }) {
  const input = `-nostdin -v warning -re -f lavfi -i color=0x${gray.toString(16).repeat(3)}:size=320x180:rate=10 -re -f lavfi -i sine=frequency=${tone}:sample_rate=48000`
  const output = protocol === 'rtmp' ? `-c:a aac -f flv ${key.rtmpUrl}/${key.key}` : `-c:a libopus -ac 2 -f whip -authorization ${key.key} ${key.whipUrl}`
  const child = spawn(toolPath('ffmpeg8') ?? '', `${input} -c:v libx264 -pix_fmt yuv420p -tune zerolatency -g 20 ${output}`.split(' '), { stdio: 'ignore' })
  t.after(() => void child.kill('SIGKILL'))
  return child
}

/** @type {{ program: string, config: string, protocol: Protocol, switches: Protocol[] }[]} */
const cases = [
  // With one slot, an encoder's stale connection would keep it out.
  { program: 'sotto', config: '[streaming]\ningest_listen = ":1935"\nmax_encoders = 1\n', protocol: 'rtmp', switches: ['whip', 'rtmp'] },
  { program: 'sotto-edge', config: '', protocol: 'whip', switches: [] },
]

// Row C7.
test('viewers who stay see an unattended encoder again after each restart', { skip: needsTool('ffmpeg8') }, async (parent) => {
  for (const { program, config, protocol, switches } of cases) {
    await parent.test(`${protocol} to ${program}`, { timeout }, async (t) => {
      const lab = await startLab(t, program, config)
      const { server } = lab
      const awaitConnector = () => until('the connector', () => !config || server.log?.includes('accepting encoders'))
      /** @type {(...args: string[]) => Promise<StreamKey>} */
      const createKey = async (...args) => JSON.parse(await lab.run('ctl', '--json', 'stream-keys', 'create', 'Studio', ...args))
      /** @type {(url: string) => Promise<Page>} */
      const openPage = async (url) => (await lab.browser.person('Viewer', url, { prepare: undefined })).page
      /** @type {() => Promise<{ name: string }[]>} */
      const listRoster = async () => (await server.get(`/admin/v1/conferences/${key.room}/participants`)).participants
      const countEncoders = async () => (await listRoster()).filter(({ name }) => name === 'Studio').length

      let key = await createKey()
      const [byLink, player] = [await openPage(key.viewer.link), await openPage(server.url)]
      await player.evaluate(playWhep, key.viewer)
      await awaitConnector()

      let runs = 0
      /** Each run has its own gray level and tone, so that a frozen frame does not pass. */
      const broadcast = async (via = protocol, viewers = [byLink, player]) => {
        const signal = { gray: 40 + 25 * runs, tone: 400 + 100 * runs++ }
        const child = startEncoder(t, via, key, signal)
        for (const page of viewers) {
          await until(`run ${runs} at ${page.url()}`, () => page.evaluate(isPlaying, signal)).catch((/** @type {Error} */ e) => assert.fail(`${e.message}\n${server.log}`))
        }
        assert.equal(await countEncoders(), 1)
        return child
      }

      let encoder = await broadcast()
      encoder.kill('SIGINT')
      await until('a room without an encoder', async () => await countEncoders() === 0)
      encoder = await broadcast()
      encoder.kill('SIGKILL')
      encoder = await broadcast()
      for (const via of [protocol, ...switches]) {
        encoder.kill('SIGSTOP') // as after a loss of the network: its connection stays open and silent
        encoder = await broadcast(via)
      }

      await lab.run('ctl', 'stream-keys', 'revoke', key.id)
      await until('the removal of the encoder', async () => await countEncoders() === 0)
      const refused = startEncoder(t, protocol, key, { gray: 255, tone: 100 })
      await until('the refusal of the key', () => refused.exitCode && server.log?.includes('the stream key was revoked'))
      assert.ok(!server.log?.includes(key.key))
      key = await createKey('--room', key.room)
      encoder = await broadcast()

      server.child?.kill('SIGTERM')
      await server.gone
      encoder.kill('SIGKILL')
      await server.start()
      await awaitConnector()
      await broadcast(protocol, [byLink])
    })
  }
})

test('the console creates and revokes stream keys', { timeout }, async (t) => {
  const lab = await startLab(t, 'sotto', '[streaming]\ningest_listen = ":1935"\n')
  const ui = await lab.signInWithToken()
  await ui.navigate('stream-keys')
  await ui.press('create')
  await ui.confirm({ name: 'Studio' })
  for (const value of [/^live_\w{27}$/, /^rtmp:\/\/localhost:1935\/r_/, /\/whip\/r_/, /\/watch\/r_\w+#st1/]) await ui.see('dialog code', value)
  await ui.review('stream-key')
  await ui.page.keyboard.press('Escape')
  await ui.press('viewer-link')
  await ui.confirm()
  await ui.see('dialog code', /\/watch\/r_\w+#st1/)
  await ui.page.keyboard.press('Escape')
  await ui.press('add-key')
  await ui.confirm({ name: 'Backup' })
  await ui.see('dialog code', /^live_/)
  await ui.page.keyboard.press('Escape')
  await ui.row('Backup')
  await ui.review('stream-keys')
  await ui.press(ui.action('revoke', await ui.row('Studio')))
  await ui.confirm()
  await ui.rowGone('Studio')
  assert.match(await lab.run('ctl', 'stream-keys', 'list'), /^ID.*\ngr_live_\w+ +"Backup" .* valid\n$/)
})
