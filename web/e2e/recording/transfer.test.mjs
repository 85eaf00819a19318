// An encrypted recording passes from owner to owner, and each of them plays it.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { officerFlags } from '../core/e2ee/approval.mjs'
import { ConsoleLab } from '../console/console.mjs'
import { pick } from '../console/consolesteps.mjs'
import { until } from '../lab/index.ts'
import { call, click, closeDialog, fetchKey, openList, plantRecording, play, runSql, see } from './library.mjs'
import { Device } from '../messaging/messaging.mjs'

const options = { timeout: 600_000 }
let lab, ann, ben, cem, dana, viewer, recording

const users = (...args) => lab.run('ctl', 'users', ...args)
const fetchRecordingKey = ({ page }) => fetchKey(page, recording.details.key)

async function addUser(name, ...roles) {
  const device = await Device.open(lab.browser, lab.server, name)
  await device.signUp((await lab.identity('POST', '/v1/invitations', { email: device.email, roles: ['member', ...roles] })).code)
  return Object.assign(device, { id: await until('the account', () => device.page.evaluate(() => window.sotto.account.state.user?.id)) })
}

async function showList({ page }) {
  await page.reload()
  await openList(page)
}

async function playRecording(device) {
  await showList(device)
  await play(device.page, '[data-state]')
  await closeDialog(device.page, 'recording-player')
}

async function submitDialog({ page }, action, text) {
  await click(page, `.recordings [data-action=${action}]`)
  await page.fill(`[data-dialog=recording-${action}] input`, text)
  await click(page, `[data-dialog=recording-${action}] [data-action=confirm]`)
}

before(async () => {
  lab = await ConsoleLab.start({ config: '[recording]\nenabled = true\nconnector = false\n' })
  ;[ann, ben, cem, dana, viewer] = [await addUser('Ann'), await addUser('Ben'), await addUser('Cem'), await addUser('Dana'), await addUser('Vera', 'compliance')]
  recording = await plantRecording(lab.server, ann.page, 'Budget', 4)
}, options)

after(() => lab?.stop())

test('the owner transfers a recording, and its shares stay', options, async () => {
  await showList(ann)
  await submitDialog(ann, 'share', viewer.email)
  await see(ann.page, '.recording-readers', 'Vera')
  await closeDialog(ann.page, 'recording-share')
  const transfer = async ({ page }, to) => (await call(page, 'POST', `/api/v1/library/${recording.id}/transfer`, { to })).status
  assert.equal(await transfer(viewer, ben.id), 404)
  assert.equal(await transfer(ann, 'u_invented'), 400)
  await submitDialog(ann, 'transfer', ben.email)
  await ann.page.locator('[data-dialog=recording-transfer]').waitFor({ state: 'detached' })
  await playRecording(ben)
  await see(ben.page, '.recording-about', 'Former owner: Ann')
  await ann.page.reload()
  await until('the former owner has no key', async () => await fetchRecordingKey(ann) === 'forbidden')
})

test('without officers, the operator transfers the recording of a leaver, but no other resource', options, async () => {
  const space = await ben.page.evaluate(() => window.sotto.account.keys.createResource({ moderated: true, count: 1 }))
  await users('disable', ben.email)
  runSql(lab.server, 'UPDATE rec_entry SET key_uri = ?', space.currentKeyUri)
  await assert.rejects(users('transfer', ben.email, cem.email), /not that of a recording/)
  assert.equal(await fetchKey(cem.page, space.currentKeyUri), 'forbidden')
  runSql(lab.server, 'UPDATE rec_entry SET key_uri = ?', recording.details.key)
  assert.match(await users('transfer', ben.email, cem.email), /can play: 1/)
  await playRecording(cem)
})

test('with officers, the key of a deleted account needs two of them', options, async () => {
  const [olga] = officerFlags(lab.server)
  await users('remove', cem.email)
  const ui = await lab.signIn()
  await ui.open('users', 'transfer')
  await pick(ui, 'from', cem.id, '')
  await pick(ui, 'to', 'dana', 'Dana')
  await ui.action('submit').click()
  await ui.see('[role=status]', 'Keys that await approval')
  await ui.review('transfer')
  for (const flags of [[], [olga], [olga]]) assert.match(await users('transfer', cem.id, dana.email, ...flags), /await approval: 1/)
  assert.equal(await fetchRecordingKey(dana), 'forbidden')
  await showList(dana)
  await see(dana.page, '.recordings li', 'was transferred to you')

  await ui.open('users', 'transfer', cem.id)
  await ui.page.reload()
  await pick(ui, 'to', 'dana', 'Dana')
  await ui.fill({ credential: readFileSync(join(lab.server.data, 'otto'), 'utf8').trim() })
  await ui.action('submit').click()
  await ui.see('[role=status]', 'Keys of recordings')
  await playRecording(dana)
  await submitDialog(dana, 'rename', 'Inherited')
  await see(dana.page, '.recordings strong', 'Inherited')
  await playRecording(viewer)
  const { authorizations } = await dana.page.evaluate((uri) => window.sotto.account.keys.resource(uri), recording.resource)
  assert.deepEqual(authorizations.filter((a) => a.role === 'moderator').map((a) => a.authId), [dana.id])
})

test('a legal hold on the first owner still keeps the recording', options, async () => {
  const remove = async () => (await call(dana.page, 'POST', `/api/v1/library/${recording.id}/delete`, {})).status
  assert.equal((await call(viewer.page, 'PUT', '/api/v1/messaging/holds/case-1', { accounts: [`${ann.id}@${recording.resource.split('/')[2]}`] })).status, 200)
  assert.equal(await remove(), 403)
  assert.equal((await call(viewer.page, 'DELETE', '/api/v1/messaging/holds/case-1')).status, 200)
  assert.equal(await remove(), 200)
})
