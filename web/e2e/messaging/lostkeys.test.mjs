// Members repair their spaces after the KMS was restored from an older backup.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, Server, until } from '../lab/index.ts'
import { password } from './messaging.mjs'
import { callApi, inspectScreen, openDevice, phone, readSpaceId } from './spaces.mjs'

const server = new Server()
const options = { timeout: 180_000 }
const ids = {}
let browser
let alice
let bob // Japanese, on a phone
let carol // removed after the backup

const [passphrase, backup] = ['passphrase', 'kms.backup'].map((name) => join(server.data, name))
const runKms = (...args) => promisify(execFile)(server.binary, ['kms', ...args, '--data', join(server.data, 'kms'), '--passphrase-file', passphrase])
const visit = (device, id) => device.page.goto(`${server.url}/messages/${id}`)
const findBox = (device, name) => device.page.locator('dialog label', { hasText: name }).locator('input')

async function post(device, text) {
  await device.send(text)
  await device.row(text)
}

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  carol = await openDevice(browser, server, 'Carol Diaz', { inviter: alice })
  await bob.page.goto('about:blank') // so that this device caches nothing
  await alice.createGroup('Budget', ['Carol'])
  ids.outdated = readSpaceId(alice)
  await post(alice, 'Before the backup')
  writeFileSync(passphrase, password)
  await runKms('backup', '--output', backup)

  await alice.click('details')
  await alice.click('member-menu', await alice.see('.msg-members li', 'Carol'))
  await alice.click('remove', alice.page.locator('.menu'))
  await alice.click('confirm')
  await alice.see('.msg-notice', 'removed Carol')
  await alice.click('add-members')
  await alice.pickPerson('Bob', 'Bob')
  await alice.click('confirm')
  await alice.see('.msg-notice', 'added Bob')
  await alice.page.locator('dialog').waitFor({ state: 'detached' })
  await post(alice, 'Under the lost key')
  await alice.createGroup('Launch', ['Bob', 'Carol'])
  ids.lost = readSpaceId(alice)
  await alice.click('new-conversation')
  await alice.click('new-direct', alice.page.locator('.menu'))
  await alice.pickPerson('Bob', 'Bob')
  await alice.see('.msg-who h2', 'Bob')
  ids.direct = readSpaceId(alice)
  await post(alice, 'First words')

  server.child.kill('SIGTERM')
  await server.gone
  await runKms('restore', '--from', backup, '--force')
  await server.start()
  await until('the services are ready', async () => !(await server.text('/readyz')).includes('not ready'))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('both members of a lost direct conversation confirm, and the first one counts', options, async () => {
  await alice.click('review-members') // her page has stayed open
  await visit(bob, ids.direct)
  await bob.see('[data-repair=lost]', '鍵が失われました')
  await inspectScreen(bob, 'repair-banner')
  await bob.click('review-members')
  await bob.see('dialog li', alice.email)
  await inspectScreen(bob, 'repair-direct')
  await bob.click('confirm')
  await alice.see('[data-repair=confirmed]', 'Bob Ito confirmed the members')
  await alice.click('confirm')
  await alice.page.getByText('Another member was first').first().waitFor()
  await post(alice, 'Working again')
  await bob.row('Working again')
  await bob.row('サーバーの復元時に鍵が失われた')
})

test('a lost group gets its title and only the selected members', options, async () => {
  await alice.openSpace('Launch')
  await alice.click('review-members')
  await findBox(alice, 'Carol').press('Space')
  await inspectScreen(alice, 'repair-group')
  await alice.page.press('#msg-repair-title', 'Enter')
  await alice.page.locator('dialog').waitFor({ state: 'detached' })
  await post(alice, 'New keys')
  await visit(bob, ids.lost)
  await bob.row('New keys')
  await bob.see('.msg-who h2', 'Launch')
  assert.equal((await callApi(carol, 'GET', `/spaces/${ids.lost}`)).code, 'not_found')
})

test('a removed member stays out, and a later one returns only when selected', options, async () => {
  await visit(bob, ids.outdated)
  await bob.see('[data-repair=refused]', 'アクセスできません')
  await alice.openSpace('Budget')
  await alice.click('review-members')
  assert.deepEqual([await findBox(alice, 'Bob').isChecked(), await findBox(alice, 'Carol').isChecked()], [false, false])
  await findBox(alice, 'Bob').check()
  await inspectScreen(alice, 'repair-outdated')
  await alice.click('confirm')
  await bob.see('[data-repair=confirmed]', 'Alice Moreau')
  await bob.row('Before the backup')
  await bob.row('サーバーの復元時に鍵が失われた')
  await bob.see('.msg-who h2', 'Budget')
  await inspectScreen(bob, 'repair-done')
  assert.equal((await callApi(carol, 'GET', `/spaces/${ids.outdated}`)).code, 'not_found')
  const refusal = await carol.page.evaluate((id) => window.sotto.account.keys.resource(`kms://localhost/resources/${id}`).catch((e) => e.code), ids.outdated)
  assert.equal(refusal, 'forbidden')
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
