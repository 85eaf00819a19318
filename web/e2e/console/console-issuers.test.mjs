// What the console shows and offers when the issuer of a credential leaves.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { pick } from './consolesteps.mjs'
import { Device } from '../messaging/messaging.mjs'

test('the console shows what stops with a leaver, and transfers a bot (I10)', { timeout: 400_000 }, async (t) => {
  const lab = await ConsoleLab.start()
  t.after(() => lab.stop())
  const [ui, bob] = await Promise.all([lab.signIn(administrator), lab.addUser('Bob Tanaka', ['admin'])])
  const leaver = await Device.open(lab.browser, lab.server, bob.name, '/sign-in')
  await leaver.signIn()
  await leaver.page.waitForFunction(() => window.sotto?.account.state.user)
  const issue = (path, body) => leaver.account('callIdentity', 'POST', path, body)
  const bot = await issue('/v1/bots', { name: 'Alerts', thumbprint: randomBytes(32).toString('base64url') })
  const directory = await issue('/v1/directories', { name: 'Okta', type: 'scim', viaAppliance: true })
  await issue('/v1/invitations', { email: `new.${bob.email}` })
  await ui.open('users', 'invitations')
  await ui.row('Bob Tanaka')

  await lab.identity('DELETE', `/v1/users/${bot.owner}`)
  await ui.open('directories', directory.id)
  await ui.see('.callout', 'neither created nor disabled')
  await ui.review('directory-stopped')

  await ui.open('bots')
  await ui.row('Key not valid')
  await ui.press('transfer')
  await pick(ui, 'to', 'alice', 'Alice Moreau')
  await ui.review('bot-transfer')
  await ui.press('submit')
  await ui.row(administrator.email)
  assert.equal((await lab.identity('GET', `/v1/bots/${bot.id}`)).keyEnded, 'revoked')
})
