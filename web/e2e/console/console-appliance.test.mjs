// The console's pages for meetings, media and the system, against an appliance with a live meeting.
import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { agree } from '../core/e2ee/consent.mjs'
import { ConsoleLab } from './console.mjs'
import { link, until } from '../lab/index.ts'

const options = { timeout: 240_000 }
const backupDirectory = mkdtempSync(join(tmpdir(), 'sotto-backups-'))
const config = `[turn]\nenabled = true\nengine = "batch"\n[recording]\nenabled = true\n[backup]\nkeys = ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"]\nto = ["${backupDirectory}"]\n`
const markupName = 'Ben <Sales>'
let lab
let ui
let room
let ann

/** In the page: makes all media go through the TURN server. */
function forceRelay() {
  const Native = window.RTCPeerConnection
  window.RTCPeerConnection = class extends Native {
    constructor(configuration) { super({ ...configuration, iceTransportPolicy: 'relay' }) }
    setConfiguration(configuration) { super.setConfiguration({ ...configuration, iceTransportPolicy: 'relay' }) }
  }
}

before(async () => {
  chmodSync(backupDirectory, 0o711) // under root, the KMS and the identity service run as other users
  lab = await ConsoleLab.start({ config })
  ui = await lab.signIn()
  ;({ room } = await lab.admin('POST', '/admin/v1/conferences?encryption=off'))
  const camera = { width: 320, height: 180, fps: 5 }
  ann = await lab.browser.person('Ann', link(lab.server, room, 'Ann'), { tone: 440, hue: 200, ...camera })
  const ben = await lab.browser.person('Ben', link(lab.server, room, encodeURIComponent(markupName)), { tone: 660, hue: 30, ...camera, prepare: (page) => page.addInitScript(forceRelay) })
  await agree(ann, ben)
  await until('both are connected', async () => Object.values(await lab.server.people(room)).filter(({ media }) => media.state === 'connected').length === 2)
  await lab.admin('PUT', `/admin/v1/conferences/${room}/recording`)
}, options)

after(async () => {
  await lab?.stop()
  rmSync(backupDirectory, { recursive: true })
})

test('health counts the meeting and lists the services (AD1)', options, async () => {
  await ui.open('health')
  await ui.see('.stats div', /^Participants2$/)
  await ui.see('.details div', /Key service \(KMS\)Ready/)
  await ui.review('health')
})

test('a live meeting shows quality charts for each participant', options, async () => {
  await ui.open('meetings')
  await ui.row(markupName)
  await ui.review('meetings')
  await ui.press((await ui.row(room)).getByRole('link'))
  await ui.press(ui.action('charts', await ui.row(markupName)))
  await ui.see('h2', `Quality: ${markupName}`)
  const chart = ui.page.getByRole('slider', { name: 'Bitrate' })
  await until('several samples', async () => Number(await chart.getAttribute('aria-valuemax')) >= 3)
  assert.match(await chart.getAttribute('aria-valuetext'), /Uplink [\d.]+\skbit\/s, Downlink [\d.]+\skbit\/s/)
  await ui.review('meeting')
  await ui.press(chart, 'Home')
  await ui.see('[role=slider][aria-valuenow="0"]')
})

test('a TURN allocation is listed and can be ended', options, async () => {
  const { allocations } = await lab.admin('GET', '/admin/v1/turn/allocations')
  // The browser may release an unused allocation at any time.
  const countBytes = ({ relays }) => (relays ?? []).reduce((sum, { upBytes }) => sum + upBytes, 0)
  const [{ id, relayed }] = allocations.sort((a, b) => countBytes(b) - countBytes(a))
  await ui.open('turn')
  await ui.review('turn')
  await ui.fill({ search: relayed })
  await ui.press(ui.action('end', await ui.row(relayed)))
  await ui.confirm()
  assert.ok(!(await lab.admin('GET', '/admin/v1/turn/allocations')).allocations.some((allocation) => allocation.id === id))
})

test('a participant can be removed, and the meeting ended', options, async () => {
  await ui.open('meetings', room)
  await ui.press(ui.action('remove', await ui.row(markupName)))
  await ui.confirm()
  await ui.rowGone(markupName)
  assert.deepEqual(Object.keys(await lab.server.people(room)), ['Ann'])
  await ui.press('end')
  await ui.confirm()
  await ui.see('.empty', 'No meetings in progress')
  await until('Ann is out', async () => (await ann.state()).over === 'ended')
  await lab.admin('POST', `/admin/v1/conferences/${room}/tokens`, {}) // the room is open
  await ui.open('meetings', room)
  await ui.see('.empty', 'This meeting is not in progress')
})

test('a recording can be downloaded and deleted', options, async () => {
  await ui.open('recordings')
  const { name, content } = await ui.download(ui.action('archive', await ui.row(room)))
  assert.match(name, /\.(zip|tar)$/)
  assert.ok(content.length > 10_000, `${content.length} bytes`)
  await ui.review('recordings')
  await ui.press(ui.action('delete', await ui.row(room)))
  await ui.confirm()
  await ui.see('.empty', 'No recordings')
})

test('a backup can be started, and its files listed', options, async () => {
  const requested = Date.now() - 1000
  await ui.open('backups')
  await ui.press('back-up')
  await ui.see('.notice', 'Backup started')
  await until('every service is backed up', async () => {
    const { backups } = await lab.admin('GET', '/admin/v1/backups')
    assert.deepEqual(backups.filter(({ lastBackupAt }) => !(Date.parse(lastBackupAt) >= requested)), [])
    return backups.length > 0
  })
  const row = await ui.row(/Identity service.*OK/)
  const set = await ui.row(/Complete(\d) \/ \1/)
  await ui.row(new RegExp(`^${backupDirectory}[1-9][\\d.]*\\s[kKM]i?B[\\d.,]+\\s[MGT]i?B$`))
  await ui.review('backups')
  await ui.press(ui.action('contents', set))
  await ui.see('dialog tbody tr:last-child', /Key service \(KMS\)Completekms-/)
  await ui.review('backup-set')
  await ui.page.keyboard.press('Escape')
  await ui.press(ui.action('files', row))
  const name = await (await ui.see('dialog code')).innerText()
  assert.ok(readFileSync(join(backupDirectory, 'identity', name)).length > 0)
  await ui.page.keyboard.press('Escape')
})

test('the configuration is shown, and a file is validated', options, async () => {
  await ui.open('configuration')
  await ui.see('pre', backupDirectory)
  await ui.fill({ document: '[log]\nlevel = "debug"\n' })
  await ui.press('submit')
  await ui.see('.callout', 'The configuration is valid')
  await ui.fill({ document: '[server]\n\nlisen = ":443"\n' })
  await ui.press('submit')
  await ui.see('.problem', /Line 3.*lisen/)
  await ui.review('configuration')
})

test('a viewer token gets read-only pages until it is revoked (AD1)', options, async () => {
  await ui.open('admin-tokens')
  await ui.press('create')
  await ui.fill({ name: 'monitoring' })
  await ui.press('submit')
  await ui.see('dialog [role=alert]', 'Select at least one role')
  assert.equal(await ui.page.locator('[name="roles.operator"]').count(), 0)
  await ui.review('token-dialog')
  await ui.confirm({ 'roles.viewer': true })
  const token = await (await ui.see('dialog .copy code')).innerText()
  await ui.press('close')
  await ui.row('Alice Moreau')
  await ui.review('admin-tokens')

  const viewer = await lab.signInWithToken(token)
  assert.deepEqual(await viewer.page.locator('.sidebar a').allTextContents(), ['Health', 'Usage', 'Storage', 'Setup guide', 'Live meetings', 'TURN allocations', 'Backups', 'Updates'])
  await viewer.open('backups')
  await viewer.see('.page-header', 'Read-only')
  assert.equal(await viewer.action('back-up').count(), 0)

  await ui.press(ui.action('revoke', await ui.row('monitoring')))
  await ui.confirm()
  await viewer.see('h1', 'Sign in')
  await viewer.see('.callout', 'expired or was revoked')
  await viewer.page.close()
})

test('the audit log is filtered, paged and exported', options, async () => {
  for (let i = 0; i < 55; i++) await lab.admin('POST', '/admin/v1/conferences')
  await ui.open('audit')
  await ui.fill({ kind: 'admin' })
  await ui.row('open-meeting')
  await ui.press('next-page')
  await ui.row('revoke-admin-token')
  await ui.review('audit')
  await ui.fill({ search: 'create-admin-token' })
  await ui.rowGone('revoke-admin-token')
  await ui.row('Alice Moreau')
  const { content } = await ui.download('export')
  assert.equal(content.toString().trim().split('\n').length, 2)
  assert.match(content.toString(), /create-admin-token/)
})

test('the usage report counts the meeting, also in CSV', options, async () => {
  await until('usage is stored', async () => (await lab.admin('GET', '/admin/v1/reports/usage')).total.participants === 2)
  await ui.open('usage')
  await ui.see('.stats div', /^Meetings1$/)
  await ui.review('usage')
  await ui.press('last-7')
  await ui.see('[role=slider][aria-valuemax="6"]')
  const lines = (await ui.download('export')).content.toString().trim().split('\r\n')
  assert.equal(lines.length, 8)
  assert.ok(lines.some((line) => /^[\d-]+,1,\d+,2,/.test(line)), lines.join('\n'))
})

test('a standalone node says so', options, async () => {
  await ui.open('nodes')
  await ui.see('.callout', 'not part of a cluster')
  await ui.row('Running')
  assert.equal(await ui.action('drain').count(), 0)
})

test('health shows a ready node with a fault as degraded', options, async (t) => {
  const alert = { kind: 'overloaded', severity: 'critical', subject: 'media', message: 'the node is overloaded', remedy: 'add a node' }
  await ui.page.route('**/admin/v1/health', async (route) => {
    const json = await (await route.fetch()).json()
    json.nodes[0].alerts = [alert]
    await route.fulfill({ json })
  })
  t.after(() => ui.page.unrouteAll({ behavior: 'wait' }))
  await ui.open('health')
  const nodeBadge = '.badge:not(.details *)' // the unapproved recorder has a badge too
  await ui.see(nodeBadge, /^Degraded$/)
  alert.severity = 'warning'
  await ui.page.locator(nodeBadge, { hasText: 'Degraded' }).waitFor({ state: 'detached' })
})
