// What a host and the organization do with a recording that the real connector has made.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { chromium, firefox, pictures, Server, until } from '../lab/index.ts'
import { call, click, closeDialog, fetchKey, listTitles, openList, play, see, seek, signIn, writePart } from './library.mjs'
import { readIdentityPin, startLocalClient } from '../localclient/localclient.mjs'
import { Device } from '../messaging/messaging.mjs'
import { needsTool, toolPath } from '../lab/require.mjs'
import { unless } from '../suites.mjs'

const config = '[recording]\nenabled = true\n'
const server = new Server(config)
const options = { timeout: 400_000 }
const extended = { ...options, skip: unless('e2ee') }
const small = { width: 320, height: 180 }
const [title, renamed] = ['Quarterly review', '予算会議 <b>&</b>']
const row = '.recordings li[data-state]'
const cleanups = []
let cr
let ann // the host's second device
let ben
let entry
let meeting // its room, and the host's participant ID

const sotto = (...args) => spawnSync(server.binary, ['ctl', '-data', server.data, ...args], { encoding: 'utf8' })
const listDirectories = () => readdirSync(join(server.data, 'recordings')).filter((name) => !name.startsWith('.'))
const listStored = async () => (await server.get('/admin/v1/recordings')).recordings
const listEntries = async (page) => (await call(page, 'POST', '/api/v1/library', {})).entries
const readActivity = () => sotto('activity').stdout

/** Calls the identity API on its operator socket. */
const callIdentity = (method, path, body) => new Promise((resolve, reject) => {
  request({ socketPath: join(server.data, 'identity/admin.sock'), method, path, headers: { 'content-type': 'application/json' } }, async (response) => {
    resolve(JSON.parse((await response.toArray()).join('')))
  }).on('error', reject).end(JSON.stringify(body))
})

async function addUser(name, role = 'member') {
  const device = await Device.open(cr, server, name)
  await device.signUp((await callIdentity('POST', '/v1/invitations', { email: device.email, roles: [...new Set(['member', role])] })).code)
  return device.page
}

async function restart(more) {
  server.child.kill('SIGTERM')
  await server.gone
  writeFileSync(server.config, config + more)
  await server.start()
  await until('the services are ready', async () => /kms: ready/.test(await server.text('/readyz')) && (await listEntries(ann)) !== undefined)
}

/** The video shows the made-up camera, whose wall is blue, and not the black of an empty frame. */
async function playAndSeek(page, selector = '[data-state]') {
  await play(page, selector)
  const { duration, wall: [red, , blue] } = await seek(page, 2.5)
  assert.ok(duration > 3.5 && blue > red + 10, JSON.stringify({ duration, red, blue }))
  await seek(page, 0.5)
  await closeDialog(page, 'recording-player')
}

async function confirm(page, action, dialog, text) {
  await click(page, `${row} [data-action=${action}]`)
  if (text !== undefined) await page.fill(`[data-dialog=${dialog}] input`, text)
  await click(page, `[data-dialog=${dialog}] [data-action=confirm]`)
}

before(async () => {
  mkdirSync(pictures, { recursive: true })
  ;[cr] = await Promise.all([chromium(), server.start()])
  await approveConnector(server, 'recorder', join(server.data, 'recorder/service.key'))
  const host = await Device.open(cr, server, 'Ann Moreau', '/', small)
  await host.claim(server)
  const { page } = host
  const scheduled = await call(page, 'POST', '/api/v1/schedule', { title, start: new Date(Date.now() + 3600_000).toISOString().slice(0, 16), timeZone: 'UTC', minutes: 30 })
  await page.goto(`${server.url}/m/${scheduled.room}`)
  await page.click('[data-action=join]')
  await page.waitForSelector('.lock[data-protection=encrypted]', { state: 'attached' })
  meeting = { room: scheduled.room, participant: await page.evaluate(() => window.sotto.state.me) }
  const setRecording = async (active) => {
    await page.click('.controls [data-action=more]')
    await page.click('.menu [data-action=record]')
    await until(`the recording is ${active ? 'on' : 'off'}`, () => page.evaluate((wanted) => window.sotto.state.recording.active === wanted, active))
  }
  await setRecording(true)
  await pause(5000)
  await setRecording(false)
  await page.context().close() // the first device takes no further part
}, options)

after(async () => {
  for (const cleanup of cleanups) await cleanup()
  await cr?.close()
  await server.stop()
})

test('the host plays the recording on a second device, and another account cannot (C8)', options, async () => {
  ;[ann, ben] = await Promise.all([signIn(cr, server, 'ann@example.org'), addUser('Ben Ito')])
  await openList(ann)
  await see(ann, `${row} strong`, title)
  await until('the video is ready', async () => ([entry] = await listEntries(ann))[0].state === 'ready', 300_000)
  assert.match(sotto('recording', 'list').stdout, /encrypted, ready/)
  await playAndSeek(ann)

  assert.deepEqual(await listEntries(ben), [])
  for (const action of ['open', 'delete', 'key-offer']) assert.equal((await call(ben, 'POST', `/api/v1/library/${entry.id}/${action}`, {})).status, 404, action)
  assert.equal((await call(ben, 'GET', `/api/v1/library/${entry.id}/video`)).status, 401)
  assert.deepEqual([await fetchKey(ann, entry.details.key), await fetchKey(ben, entry.details.key)], ['released', 'forbidden'])
})

test('the owner renames it, shares it and takes that back', extended, async () => {
  await confirm(ann, 'rename', 'recording-rename', renamed)
  await see(ann, `${row} strong`, renamed)
  for (const name of ['core.db', 'core.db-wal']) assert.ok(!readFileSync(join(server.data, name)).includes(renamed), `${name} has the title`)

  await confirm(ann, 'share', 'recording-share', 'be@example.org')
  await see(ann, '[data-dialog=recording-share] .problem', 'No account in your organization')
  await ann.fill('#recording-address', 'Ben@example.org')
  await ann.keyboard.press('Enter')
  await see(ann, '.recording-readers', 'Ben Ito')
  await ann.screenshot({ path: join(pictures, 'recording-shared.png') })

  await ben.reload()
  await openList(ben)
  await see(ben, row, 'Shared by Ann Moreau')
  assert.deepEqual(await listTitles(ben), [renamed])
  assert.deepEqual(await ben.$$eval(`${row} button:not([hidden])`, (all) => all.map((b) => b.dataset.action)), ['play', 'download-video', 'leave-recording'])
  await playAndSeek(ben)

  ;[entry] = await listEntries(ann)
  await click(ann, '.recording-readers [data-action=unshare]')
  await see(ann, '[data-dialog=recording-share] .help', 'Only you')
  await closeDialog(ann, 'recording-share')
  await until("the recording has left Ben's list", async () => (await listTitles(ben)).length === 0)
  assert.equal((await call(ben, 'POST', `/api/v1/library/${entry.id}/open`, {})).status, 404)
  assert.equal(await fetchKey(ben, entry.details.key), 'forbidden')
  for (const event of ['played', 'renamed', 'shared', 'unshared']) assert.match(readActivity(), new RegExp(`recording\\.${event}`))
})

test('it plays in Firefox, and through sotto-client', extended, async (t) => {
  const pin = await readIdentityPin(server)
  const [ff, client] = await Promise.all([firefox(), startLocalClient(server.url, join(server.data, 'tls/cert.pem'), '--identity-pin', pin)])
  t.after(() => Promise.all([ff.close(), client.stop()]))
  for (const [browser, site] of [[ff, server], [cr, client]]) {
    const page = await signIn(browser, site, 'ann@example.org')
    await openList(page)
    await playAndSeek(page)
    await page.close()
  }
})

test('it moves to the bucket, and plays from there', { ...options, skip: unless('e2ee') || needsTool('weed') }, async () => {
  const dir = join(server.data, 'weed')
  mkdirSync(dir)
  const actions = ['Admin', 'Read', 'Write', 'List']
  writeFileSync(join(dir, 's3.json'), JSON.stringify({ identities: [{ name: 'sotto', credentials: [{ accessKey: 'id', secretKey: 'secret' }], actions }, { name: 'anonymous', actions }] }))
  const weed = spawn(toolPath('weed'), ['server', `-dir=${dir}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.volumeSizeLimitMB=64',
    '-volume.max=100', '-s3', `-s3.config=${join(dir, 's3.json')}`, '-s3.port.iceberg=0'], { cwd: dir, stdio: 'ignore' })
  cleanups.push(() => weed.kill('SIGKILL'))
  const url = 'http://127.0.0.1:8333/sotto'
  await until('the bucket exists', async () => (await fetch(url, { method: 'PUT' })).ok, 120_000)
  meeting.bucket = `bucket = "${url}/recordings"\nbucket_credentials = "id:secret"\n`
  meeting.listObjects = async () => [...(await (await fetch(url)).text()).matchAll(/<Key>([^<]*[^/])<\/Key>/g)].map(([, key]) => key)

  await restart(meeting.bucket)
  await until('the node has no copy', () => listDirectories().length === 0, 120_000)
  for (const name of ['video.enc', 'manifest.json', 'escrow.jsonl']) assert.ok((await meeting.listObjects()).some((key) => key.endsWith(name)), name)
  await playAndSeek(ann)
})

test('a legal hold keeps what the owner, the operator and retention would delete', extended, async () => {
  const [carol, owner] = [await addUser('Carol Sato', 'compliance'), `${entry.owner}@${entry.details.key.split('/')[2]}`]
  assert.equal((await call(carol, 'PUT', '/api/v1/messaging/holds/case-1', { accounts: [owner] })).status, 200)
  const started = new Date(Date.now() - 3 * 86_400_000)
  const [held, unowned] = [meeting.participant, undefined].map((by) => writePart(server, meeting.room, { started, by }))
  const retention = `keep_days = 2\n${meeting.bucket ?? ''}`
  await restart(retention)
  await until('retention has deleted the recording without an owner', async () => !(await listStored()).some(({ id }) => id === unowned))
  await until('the old recording is in the same list', async () => await ann.locator('.recordings li').count() === 2)
  await ann.screenshot({ path: join(pictures, 'recordings-mixed.png') })

  await confirm(ann, 'delete', 'recording-delete')
  await see(ann, '[data-dialog=recording-delete] .problem', 'does not allow')
  await closeDialog(ann, 'recording-delete')
  for (const { id, owner: actual } of await listStored()) {
    assert.equal(actual, entry.owner)
    assert.match(sotto('recording', 'delete', id).stderr, /legal hold/)
  }
  assert.equal((await listStored()).length, 2)
  assert.match(await server.text('/metrics'), /^sotto_recordings_deletions_held_total 3$/m)

  assert.equal((await call(carol, 'DELETE', '/api/v1/messaging/holds/case-1')).status, 200)
  await restart(retention)
  await until('retention has deleted the old recording', async () => !(await listStored()).some(({ id }) => id === held))
  assert.equal((await listStored()).length, 1)
})

test('the owner deletes it, with its tracks and escrow', options, async () => {
  await confirm(ann, 'delete', 'recording-delete')
  await see(ann, '[data-view=recordings] .help', 'You have no recordings')
  await until('no copy is left', async () => listDirectories().length + (await meeting.listObjects?.() ?? []).length === 0)
  assert.deepEqual(await listStored(), [])
  assert.match(readActivity(), /recording\.deleted.*owner/)
})
