// The console's pages for users, groups, devices and policies (rows AD1 and AD3).
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConsoleLab, password } from './console.mjs'
import { pick, readSecret, submitForm } from './consolesteps.mjs'
import { until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'

test('the console manages accounts (AD1, AD3)', { timeout: 600_000 }, async (t) => {
  const lab = await ConsoleLab.start({ config: '[cluster]\nregion = "eu-west"\n' })
  t.after(() => lab.stop())
  const ui = await lab.signIn()
  const findUser = async (name) => (await lab.identity('GET', `/v1/users?search=${name}`)).users[0]
  let bob, userId, groupId

  await t.test('an invitation link creates an account with its roles', async () => {
    await ui.open('users', 'invitations')
    await ui.press('invite')
    await ui.see('dialog[open]')
    await ui.review('users-invite')
    await ui.confirm({ email: 'bob@example.org', 'roles.moderator': true })
    const link = new URL(await readSecret(ui))
    assert.match(link.origin, /^https:\/\/198\.1[89]\.[\d.]+:8443$/)
    await ui.press('invite')
    await ui.confirm({ email: 'unwanted@example.org' })
    await readSecret(ui)
    await ui.row('unwanted@')
    await ui.review('users-invitations')
    await ui.press(ui.action('revoke', await ui.row('unwanted@')))
    await ui.confirm()
    await ui.rowGone('unwanted@')

    bob = await Device.open(lab.browser, lab.server, 'Bob Tanaka')
    await bob.signUp(new URLSearchParams(link.hash.slice(1)).get('code'), 'Bob <b>Tanaka</b>')
    userId = (await findUser('bob')).id
    await ui.open('users')
    await ui.see('tbody tr:has-text("Bob <b>Tanaka</b>")', 'Moderator')
    await ui.fill({ search: 'tanaka' })
    await ui.rowGone('Alice')
    await ui.press(ui.page.getByRole('link', { name: 'Tanaka' }))
    await ui.press('edit')
    await ui.confirm({ name: 'Bob Tanaka', 'roles.moderator': false, 'roles.support': true })
    await ui.see('h1', 'Bob Tanaka')
    assert.deepEqual((await findUser('bob')).roles.toSorted(), ['member', 'support'])
  })

  await t.test('a user inherits the switches of a group, and can override them', async () => {
    await ui.open('groups')
    await ui.press('create')
    await ui.confirm({ name: '営業部' })
    await ui.press('add-members')
    await pick(ui, 'users', 'bob', 'Bob Tanaka')
    await ui.review('groups-add')
    await ui.confirm()
    await ui.row('bob@example.org')
    await submitForm(ui, { recording: 'off', files: 'off' })
    await ui.review('group')
    groupId = (await lab.identity('GET', '/v1/groups')).groups[0].id
    await ui.open('groups')
    await ui.row('営業部')
    await ui.review('groups')

    await ui.open('users', userId)
    await ui.row('営業部')
    await submitForm(ui, { files: 'on' })
    await ui.review('user')
    await ui.open('policies', 'features')
    await submitForm(ui, { telephone: 'off' })
    await ui.review('policies-features')
    const { effective } = await lab.identity('GET', `/v1/users/${userId}/features`)
    assert.deepEqual(Object.keys(effective).filter((name) => !effective[name]).sort(), ['recording', 'telephone']) // the last is off by default
  })

  await t.test('each tab changes its part of the policy', async () => {
    await ui.open('policies')
    await submitForm(ui, { name: 'Example Trading' })
    await submitForm(ui, { guests: false, minimumEncryption: 'required' })
    await ui.review('policies')
    await ui.open('policies', 'devices')
    await submitForm(ui, { idleMinutes: 30, sessionHours: 12 })
    await ui.review('policies-devices')
    await ui.open('policies', 'support')
    await submitForm(ui, { supportAccess: 'devices' })
    await ui.review('policies-support')
    const [{ domain, name }] = (await lab.identity('GET', '/v1/organisations')).organisations
    const { guests, minimumEncryption, idleSeconds, sessionSeconds, supportAccess } = await lab.identity('GET', `/v1/policies/${domain}`)
    assert.deepEqual([name, guests, minimumEncryption, idleSeconds, sessionSeconds, supportAccess], ['Example Trading', false, 'required', 1800, 43_200, 'devices'])
  })

  await t.test('the organization is pinned to a region, and unpinned', async () => {
    const [{ domain }] = (await lab.identity('GET', '/v1/organisations')).organisations
    await ui.open('policies')
    await assert.rejects(submitForm(ui, { region: 'eu-wset' }))
    await ui.see('[role=alert]', 'No node is running in the region “eu-wset”')
    assert.equal((await lab.identity('GET', `/v1/policies/${domain}`)).region, undefined)
    await submitForm(ui, { region: 'eu-west' })
    await ui.review('policies-region')
    assert.equal((await lab.identity('GET', `/v1/policies/${domain}`)).region, 'eu-west')
    await submitForm(ui, { region: '' })
    const { region, guests } = await lab.identity('GET', `/v1/policies/${domain}`)
    assert.deepEqual([region, guests], [undefined, false])
  })

  await t.test('support staff see only the lookup', async () => {
    const support = await lab.signIn({ email: bob.email, password })
    await support.see('main[data-page=support]')
    assert.equal(await support.page.locator('nav a[href="#/users"]').count(), 0)
    await support.fill({ email: 'bob@example.org', reason: 'ticket 4711' })
    await support.press('submit')
    await support.see('.details', '営業部')
    await support.review('support')
    await support.page.close()
  })

  await t.test('a wipe reaches the device', async () => {
    await ui.open('users')
    await ui.row('Bob Tanaka')
    await ui.review('users')
    await ui.open('devices')
    await ui.row('This browser')
    await ui.review('devices')
    const { device } = await bob.page.evaluate(() => window.sotto.account.state)
    const { devices } = await lab.identity('GET', '/v1/signed-in-devices')
    await ui.press(ui.action('wipe', ui.page.locator('tbody tr').nth(devices.findIndex(({ id }) => id === device))))
    await ui.confirm()
    await ui.open('devices', 'wipes')
    await ui.row('bob@example.org')
    await until('the device is signed out', () => bob.account('devices').then(() => false, () => true))
    await ui.row('Completed')
    await ui.review('devices-wipes')
  })

  await t.test('a reset code works, and an account is disabled and deleted', async () => {
    await ui.open('users', userId)
    await ui.press('reset-password')
    await ui.confirm()
    const code = await readSecret(ui)
    await bob.page.goto(lab.server.url)
    await until('the web client', () => bob.page.evaluate(() => Boolean(window.sotto?.account)))
    await bob.account('resetPassword', bob.email, code, 'another long passphrase')
    await ui.press('leave-group')
    await ui.confirm()
    await ui.rowGone('営業部')
    await ui.press('disable')
    await ui.confirm()
    await ui.see('.badge', 'Disabled')
    await ui.press('enable')
    await ui.see('.badge', 'Active')

    await ui.open('account-audit')
    await ui.fill({ search: 'bob@example.org' })
    await ui.rowGone('policy.')
    await ui.see('tbody tr:has-text("account.disable")', 'Bob Tanaka')
    await ui.review('account-audit')

    await ui.open('users', userId)
    await ui.press('delete')
    await ui.confirm()
    await ui.row('Alice')
    assert.equal(await findUser('bob'), undefined)
    await ui.open('groups', groupId)
    await ui.press('delete')
    await ui.confirm()
    await ui.see('.empty', 'No groups')
  })
})
