// Row N6: users of two installations share a space, and see who is external.
// SOTTO_PICTURES=docs/img writes the screenshot of the manual.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { hangUp, inCall } from './calls.mjs'
import { chromium, pictures, root, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { pushSettings, receive, subscribe } from './pushservice.mjs'
import { createBoard, expectSameDrawing, switchWhiteboards, useTool } from '../whiteboard/whiteboard.mjs'

function createInstallation(domain, port) {
  const config = `[server]\nlisten = "127.0.0.1:${port}"\nadmin_listen = "127.0.0.1:0"\n[media]\nport = 0\n[identity]\ndomain = "${domain}"\n[kms]\ndomain = "${domain}"\n`
  return Object.assign(new Server(config, { url: `https://127.0.0.1:${port}` }), { domain })
}

const servers = [createInstallation('example.org', 8443), createInstallation('example.net', 8444)]
const [home, other] = servers
let browser

const output = join(root, 'web/e2e/out')
const screenshot = ({ page }, name, directory = output) => page.screenshot({ path: join(directory, `${name}.png`), animations: 'disabled' })

// The steps of docs/administer/federation.md.
before(async () => {
  mkdirSync(output, { recursive: true });
  // Push needs the full Chromium, and a certificate without errors.
  [browser] = await Promise.all([chromium({ devices: 1, executable: '/usr/bin/chromium', more: ['--ignore-certificate-errors', '--use-fake-ui-for-media-stream'] }), ...servers.map((server) => server.start())])
  const readCertificates = ({ data }) => ['kms/certificate.pem', 'identity/certificate.pem', 'tls/cert.pem'].map((file) => readFileSync(join(data, file), 'utf8')).join('')
  for (const [server, peer] of [[home, other], [other, home]]) {
    const roots = join(server.data, 'peers.pem')
    writeFileSync(roots, await until('the certificates exist', () => readCertificates(peer)), { mode: 0o644 })
    appendFileSync(server.config, `peers = ["${peer.domain}=${peer.url.replace('https', 'wss')}"]\npeer_roots_file = "${roots}"\n[messaging]\nfederation = true\n${pushSettings}`)
    execFileSync(server.binary, ['ctl', '-data', server.data, 'messaging', 'settings', 'set', 'contacts', `external=${peer.domain}`])
  }
  for (const server of servers) await switchWhiteboards(server, 'on')
  for (const server of servers) {
    server.child.kill('SIGTERM')
    await server.gone
    await server.start()
  }
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await Promise.all(servers.map((server) => server.stop()))
})

async function signUp(server, name, options) {
  const device = await Device.open(browser, server, name, '/', options)
  device.email = device.email.replace('example.org', server.domain)
  await device.claim(server)
  await device.page.click('a[href="/messages"]')
  return device
}

// Row X2.
test('a user of another installation reads, writes and leaves, and is marked as external', { timeout: 280_000 }, async () => {
  const [alice, bob] = await Promise.all([signUp(home, 'Alice Moreau'), signUp(other, 'Bob Ito', { locale: 'ja-JP' })])
  await bob.createGroup('社内', [])
  await alice.createGroup('Joint launch', [])
  await alice.send('The draft schedule is ready.')
  await alice.row('draft schedule')
  assert.equal(await alice.page.locator('.msg-tag.external:visible, .msg-banner:visible').count(), 0)

  await alice.click('details')
  await alice.click('add-members')
  await alice.page.fill('#msg-people', bob.email)
  assert.match(await (await alice.see('dialog [role=option]', 'Bob Ito')).innerText(), /External\s+bob@example\.net\s+example\.net/)
  await screenshot(alice, 'federation-picker')
  await alice.page.keyboard.press('Enter')
  await alice.click('confirm')

  await bob.openSpace('Joint launch')
  await bob.send('Thanks, we can meet those dates.')
  const history = ['The draft schedule is ready.', 'Thanks, we can meet those dates.']
  await Promise.all([alice.shows(history), bob.shows(history)])
  await alice.see('.msg-banner', 'people outside your organization')
  await alice.see('.msg-head', /Bob Ito.*External · example\.net/)
  await alice.see('.msg-members li', /Bob Ito.*External/)
  await bob.see('.msg-banner', '外部組織 example.org')
  await bob.see('.msg-head', /Alice Moreau.*外部 · example\.org/)
  await bob.click('details')
  await bob.see('.msg-members li', 'alice@example.org')
  assert.equal(await bob.page.locator('[data-action="add-members"]:visible').count(), 0)
  await Promise.all([screenshot(alice, 'federation', pictures), screenshot(bob, 'federation-guest')])
  await Promise.all([alice.audit(), bob.audit()])

  // While the home is down, the guest's own spaces work after a reload, and its message waits.
  await home.kill()
  await bob.page.reload()
  await bob.see('.msg-banner', '接続できません')
  await bob.send('Are you there?')
  await bob.see('.msg-row.pending', /Bob Ito.*Are you there/)
  await screenshot(bob, 'federation-unreachable')
  await bob.openSpace('社内')
  await bob.send('こちらは問題ありません')
  await bob.shows(['こちらは問題ありません'])
  await home.start()
  await alice.row('Are you there?')
  await bob.openSpace('Joint launch')
  await bob.shows([...history, 'Are you there?'])

  // Both draw on a whiteboard of the home. Only events carry cursors.
  await createBoard(bob, 'Timeline')
  await alice.click('open-board')
  await alice.see('.wb[data-state=saved]')
  await Promise.all([useTool(alice, 'line', [0, 0], [50, 0]), useTool(bob, 'ellipse', [0, 0], [50, 50])])
  await bob.see('.wb-cursor', 'Alice Moreau')
  await expectSameDrawing([alice, bob], 'line ellipse')
  await Promise.all([alice.click('board-close'), bob.click('board-close')])

  // A call rings across the installations, and names the host of its meeting.
  await bob.click('start-meeting')
  await alice.see('[data-dialog=incoming-call]', /Bob Ito.*External.*:8444/)
  await alice.click('decline-call')
  await bob.see('.call-progress', '応答辞退：Alice Moreau')
  await bob.click('leave')
  await Promise.all([alice, bob].map((device) => device.see('[data-call=declined]')))

  // Bob's installation pushes a call of the home. He joins as a guest, and Alice keeps him on the card.
  const pushKey = await subscribe(bob, '/bob')
  const receiveState = async () => JSON.parse((await receive(pushKey, '45')).plaintext).call
  await alice.click('start-audio-call')
  assert.equal(await receiveState(), 'ringing')
  const [page] = await Promise.all([bob.page.context().waitForEvent('page'), bob.click('answer-call')])
  assert.equal(await receiveState(), 'joined')
  const tab = Object.assign(new Device(), { name: bob.name, page })
  await page.fill('#name', bob.name)
  await tab.click('camera')
  const awaitReport = (action) => alice.page.waitForResponse((r) => r.ok() && r.request().postData()?.startsWith(`{"action":"${action}","account"`))
  await Promise.all([awaitReport('renew'), tab.click('join').then(() => alice.click('admit'))])
  await Promise.all([awaitReport('renew'), inCall(tab, 2)])
  await bob.see('[data-call=active] .help', /Alice Moreau.*Bob Ito/)
  await Promise.all([awaitReport('leave'), hangUp(tab)])
  await page.close()
  await bob.see('[data-call=active] .help', /^Alice Moreau ·/)
  await hangUp(alice)

  // The marker follows the KMS's list, so it goes only when Alice's client has removed Bob there.
  await bob.click('details')
  await bob.click('leave-space')
  await bob.click('confirm')
  await bob.page.locator('.msg-space', { hasText: 'Joint launch' }).waitFor({ state: 'detached' })
  await alice.page.locator('.msg-members li', { hasText: 'Bob Ito' }).waitFor({ state: 'detached' })
  await alice.page.locator('.msg-banner', { hasText: 'outside your organization' }).waitFor({ state: 'hidden' })
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
