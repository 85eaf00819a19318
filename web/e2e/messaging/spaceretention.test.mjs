// Row RT1: a moderator sets the retention period of a space, within the organization's limits.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab } from '../console/console.mjs'
import { submitForm } from '../console/consolesteps.mjs'
import { awaitCached } from './offline.mjs'
import { needsTool } from '../lab/require.mjs'
import { inspectScreen, openDevice, phone } from './spaces.mjs'

test('a moderator shortens the retention period of a space', { timeout: 240_000, skip: needsTool('sqlite3') }, async (t) => {
  const lab = await ConsoleLab.start({ claim: false })
  t.after(() => lab.stop())
  const alice = await openDevice(lab.browser, lab.server, 'Alice Moreau')
  await lab.run('ctl', 'messaging', 'settings', 'set', 'retention', 'days=3650')
  const bob = await openDevice(lab.browser, lab.server, 'Bob Ito', { inviter: alice, ...phone })
  await alice.createGroup('Incidents', [])
  await alice.send('Old report')
  await alice.row('Old report')
  const tenDays = 10 * 24 * 3600 * 1e6
  execFileSync('sqlite3', ['-cmd', '.timeout 60000', join(lab.server.data, 'core.db'), `UPDATE msg_message SET created = created - ${tenDays}`])
  await alice.send('New report')
  await alice.click('details')
  await alice.see('[data-retention=setting]', '3,650 days')
  assert.equal(await alice.page.locator('[data-action=change-retention]').count(), 0)
  await alice.click('add-members')
  await alice.pickPerson('Bob', 'Bob Ito')
  for (const action of ['confirm', 'close-panel']) await alice.click(action)
  await bob.openSpace('Incidents')
  await awaitCached(bob, ['Old report', 'New report'])

  const ui = await lab.signIn()
  await ui.open('retention')
  await submitForm(ui, { days: 7 })
  await ui.see('dialog[open]', /legal hold: 1\D/)
  await ui.press('cancel')
  await submitForm(ui, { shorter: true, minDays: 7 })
  await ui.confirm()
  await ui.review('space-retention')

  for (const action of ['details', 'change-retention']) await alice.click(action)
  await alice.page.check('[name=source][value=space]')
  await alice.page.fill('[name=days]', '7')
  await inspectScreen(alice, 'retention-dialog')
  await alice.click('submit')
  await alice.see('[data-dialog=confirm]', /older than 7 days.*affected now: 1\./)
  assert.doesNotMatch(await lab.run('ctl', 'messaging', 'spaces'), /custom/)
  await alice.click('confirm')
  await bob.see('[data-retention=banner]', /7 日後.*Alice Moreau/)
  await inspectScreen(bob, 'retention-banner')
  await awaitCached(bob, ['New report'], ['Old report']) // the device does not wait for the appliance

  await lab.run('ctl', 'messaging', 'expire')
  await bob.shows(['New report'])
  await bob.click('details')
  await bob.see('[data-retention=setting]', '7 日後')
  assert.equal(await bob.page.locator('[data-action=change-retention]').count(), 0)
  await ui.open('spaces')
  await ui.row('7 (custom)')
})
