// The lists of grants in the console and on the account page.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab } from './console.mjs'
import { pictures, until } from '../lab/index.ts'

const options = { timeout: 300_000 }
let lab
let bob

const listKinds = async () => JSON.parse(await lab.run('ctl', '--json', 'grants')).grants.map(({ kind }) => kind).sort()

before(async () => {
  lab = await ConsoleLab.start()
  bob = await lab.addUser('Bob Tanaka', ['admin'])
}, options)
after(() => lab?.stop())

test('a user revokes a host link and an invitation on the account page', options, async () => {
  const client = await lab.browser.person(bob.name, lab.server.url, { tone: 440, hue: 200, kiosk: false })
  await until('the web client', () => client.do(() => Boolean(window.sotto?.account)))
  await client.do(async ({ email, password }) => {
    const account = window.sotto.account.do
    await account.signIn(email, password)
    await account.invite('carol@example.org')
    await account.callIdentity('POST', '/v1/bots', { name: 'Alerts <b>', thumbprint: 'A'.repeat(43) })
    await fetch('/api/v1/meetings', { method: 'POST', body: '{}', headers: { 'content-type': 'application/json', ...await account.authorization('POST', '/api/v1/meetings', null) } })
  }, bob)
  assert.deepEqual(await listKinds(), ['bot-key', 'host-token', 'invitation'])
  const { page } = client
  await page.goto(new URL('/account', lab.server.url).href)
  for (const kind of ['host-token', 'invitation']) {
    const row = page.locator(`[data-grant="${kind}"]`)
    await row.locator('[data-action="revoke-grant"]').click()
    if (process.env.SOTTO_PICTURES) await page.screenshot({ path: join(pictures, `account-${kind}.png`) })
    await row.locator('[data-action="revoke-grant-confirm"]').click()
    await row.waitFor({ state: 'detached' })
  }
  assert.deepEqual(await listKinds(), ['bot-key'])
  await client.close()
})

test('an owner whose host link is revoked stays in the meeting, and copies a new link', options, async () => {
  const client = await lab.browser.person(bob.name, lab.server.url, { tone: 440, hue: 200, width: 160, height: 90, fps: 4, kiosk: false })
  await until('the web client', () => client.do(() => Boolean(window.sotto?.account)))
  await client.do(({ email, password }) => window.sotto.account.do.signIn(email, password), bob)
  const { page } = client
  await page.click('[data-action=new]')
  await page.click('[data-action=join]')
  await page.waitForSelector('.lock[data-protection=encrypted]')
  const { grants: [{ id, scope: room }] } = await lab.admin('GET', '/admin/v1/grants?kind=host-token')
  await lab.run('ctl', 'grants', 'revoke', id)

  await client.do(() => { navigator.clipboard.writeText = async (text) => { window.copied = text } })
  for (const action of ['people', 'invite-more', 'host-link']) await page.click(`[data-action=${action}]`)
  const link = new URL(await until('the host link', () => client.do(() => window.copied)))
  const body = JSON.stringify({ hostToken: new URLSearchParams(link.hash.slice(1)).get('host') })
  const reply = await client.do(async ([path, request]) => (await fetch(path, request)).json(),
    [`/api/v1/meetings/${room}/token`, { method: 'POST', body, headers: { 'content-type': 'application/json' } }])
  assert.equal(reply.role, 'host')
  await page.waitForSelector('.lock[data-protection=encrypted]')
  await client.close()
})

test('an administrator transfers and revokes the grants of both services', options, async () => {
  await lab.run('ctl', 'users', 'disable', bob.email)
  await lab.admin('POST', '/admin/v1/admin-tokens', { name: 'grafana', roles: ['viewer'] })
  const ui = await lab.signIn()
  await ui.open('grants')
  await ui.row('Issuer disabled or deleted')
  await ui.review('grants')
  for (const name of ['Bot key', 'grafana']) {
    await ui.action('transfer', await ui.row(name)).click()
    await ui.see('dialog[open]')
    await ui.fill({ recipient: 'Alice' })
    await (await ui.see('[role=option]', 'Alice Moreau')).click()
    await ui.confirm()
    await ui.row(new RegExp(`${name}.*Alice Moreau`))
  }
  await ui.action('revoke', await ui.row('grafana')).click()
  await ui.confirm()
  await ui.rowGone('grafana')
  assert.deepEqual((await lab.admin('GET', '/admin/v1/admin-tokens')).tokens, [])
})

test('the console lists incoming webhooks, and revokes all that an account has issued', options, async () => {
  const dana = await lab.addUser('Dana Weiss', ['admin'])
  const client = await lab.browser.person(dana.name, lab.server.url, { tone: 440, hue: 200, kiosk: false })
  await until('the web client', () => client.do(() => Boolean(window.sotto?.account)))
  const id = await client.do(async ({ email, password }) => {
    const { account } = window.sotto
    await account.do.signIn(email, password)
    await account.do.invite('erin@example.org')
    const { uri } = await account.keys.createResource({ count: 1 })
    for (const name of ['Builds', 'Deploys']) await account.keys.changeSource('create', uri, { name, secret: name.repeat(5) })
    return account.state.user.id
  }, dana)
  const listIssued = async () => JSON.parse(await lab.run('ctl', '--json', 'grants', '--user', id)).grants.map(({ kind }) => kind).sort()
  const ui = await lab.signIn()
  await ui.open('grants')
  await ui.action('revoke', await ui.row(/Incoming webhook.*Builds.*Dana Weiss/)).click()
  await ui.confirm()
  await ui.rowGone('Builds')
  assert.deepEqual((await listIssued()).filter((kind) => kind !== 'device'), ['incoming-webhook', 'invitation'])
  await ui.open('users', id)
  await ui.action('revoke-all').click()
  await ui.see('dialog[open]', 'needs a reset code')
  await ui.review('revoke-all')
  await ui.confirm()
  await until('the end of all grants', async () => (await listIssued()).length === 0)
  await client.close()
})
