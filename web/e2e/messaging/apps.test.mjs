// Row BT7: a user of single sign-on, who has no password, manages apps in the web client.
import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab } from '../console/console.mjs'
import { until } from '../lab/index.ts'
import { Device, enableService } from './messaging.mjs'
import { createCertificate, startOidcProvider } from '../identity/providers.mjs'
import { inspectScreen, phone } from './spaces.mjs'

const options = { timeout: 180_000 }
const gateway = '127.0.0.1:8447'
const directory = mkdtempSync(join(tmpdir(), 'sotto-apps-'))
const { keyFile, certificateFile } = createCertificate(directory)
const deliveries = []
const receiver = createServer({ key: readFileSync(keyFile), cert: readFileSync(certificateFile) }, async (request, response) => {
  deliveries.push({ headers: request.headers, body: (await request.toArray()).join('') })
  response.writeHead(500).end()
})
const users = { olivia: { email: 'olivia@example.org', name: 'Olivia Hart' }, saki: { email: 'saki@example.org', name: '佐藤 咲' } }
let lab
let provider
let olivia // owns the apps
let saki // Japanese, on a phone
let bot // its ID
let integration // its ID

async function signIn(username, deviceOptions) {
  const device = await Device.open(lab.browser, lab.server, username, '/apps', deviceOptions)
  await device.page.fill('#email', users[username].email)
  await device.page.keyboard.press('Enter')
  await provider.logIn(device.page, username)
  await device.see('.apps .shell-empty')
  return device
}

async function openSection(device, section) {
  if (!device.page.url().endsWith('/apps')) for (const action of ['account-menu', 'apps']) await device.click(action)
  await device.page.check(`[name=apps-section][value=${section}]`)
}

/** Clicks a button of a card, and then further ones. */
async function useCard(device, name, button, ...others) {
  await device.click(button, await device.see('.apps-card', name))
  for (const action of others) await device.click(action)
}

async function submit(device, values) {
  for (const [name, value] of Object.entries(values)) await device.page.fill(`dialog [name="${name}"]`, value)
  await device.click('submit')
}

async function takeSecret(device, name) {
  const value = await device.page.textContent(`[data-value=${name}]`)
  await device.click('done')
  return value
}

async function downloadKey(name) {
  const [download] = await Promise.all([olivia.page.waitForEvent('download'), olivia.click('download')])
  await download.saveAs(join(directory, name))
  return takeSecret(olivia, 'id')
}

async function callGateway(token, path) {
  const [response] = await once(get(`https://${gateway}/v1${path}`, { rejectUnauthorized: false, headers: { authorization: `Bearer ${token}` } }), 'response')
  return `${response.statusCode} ${(await response.toArray()).join('')}`
}

before(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  lab = await ConsoleLab.start({
    config: `[messaging]\ngateway_listen = "${gateway}"\negress_networks = ["127.0.0.1/32"]\negress_roots_file = "${certificateFile}"\n`,
  })
  provider = await startOidcProvider(users, [`${lab.server.url}/sign-in/callback`])
  await lab.run('ctl', 'sso', 'add', 'Example ID', '--issuer', provider.issuer, '--client-id', provider.clientId, '--client-secret-file', provider.secretFile,
    '--ca-file', provider.certificateFile, '--private-network', '--mail-domain', 'example.org', '--origin', lab.server.url, '--create-accounts', '--enabled')
  olivia = await signIn('olivia')
  saki = await signIn('saki', phone)
}, options)

after(async () => {
  receiver.close().closeAllConnections()
  await Promise.all([lab?.stop(), provider?.stop()])
  rmSync(directory, { recursive: true })
})

test('a user without a password creates and edits a bot, and replaces its key', options, async () => {
  await openSection(olivia, 'owned')
  await olivia.click('create-bot')
  await submit(olivia, { name: 'Draft', description: 'Reports <b>deployments</b>.' })
  await olivia.see('[data-value=key]')
  await inspectScreen(olivia, 'apps-key')
  bot = await downloadKey('old.pem')
  await useCard(olivia, 'Draft', 'edit')
  await submit(olivia, { name: 'Deploy bot' })
  await useCard(olivia, 'Deploy bot', 'app-menu', 'replaceKey', 'submit')
  await downloadKey('new.pem')
  assert.match(await lab.run('ctl', 'catalog'), /bot +"Deploy bot" +olivia@example.org +listed +"Reports/)
  await lab.run('ctl', 'bots', 'create', 'Copy', '--owner', 'alice@example.org', '--key-file', join(directory, 'old.pem')) // Go reads the file
})

test('a user without a password approves an integration and revokes it', options, async () => {
  await olivia.click('create-integration')
  await submit(olivia, { name: 'Tracker', description: 'Turns messages into tickets.' })
  integration = await (await olivia.see('.apps-card', 'Tracker')).locator('code').textContent()
  await useCard(olivia, 'Tracker', 'approve', 'submit')
  await olivia.see('dialog [role=alert]', 'has not enabled the API gateway')
  await inspectScreen(olivia, 'apps-approve')
  await enableService(lab.server, 'gateway', olivia)
  await olivia.click('submit')
  const token = await takeSecret(olivia, 'token')
  assert.match(await callGateway(token, '/me'), /^200 .*Olivia Hart/)
  await openSection(olivia, 'grants')
  await olivia.see('.apps-card', token.split('.')[0])
  await olivia.audit()
  await useCard(olivia, 'Tracker', 'revoke', 'submit')
  await until('the token is refused', async () => (await callGateway(token, '/spaces')).startsWith('401'))
})

test('an owner approves an integration as the bot, with its current key', options, async () => {
  await openSection(olivia, 'owned')
  await useCard(olivia, 'Deploy bot', 'app-menu', 'act-as')
  await olivia.page.setInputFiles('dialog [name=key]', join(directory, 'old.pem'))
  await olivia.click('submit')
  await olivia.see('dialog [role=alert]', 'current key')
  await olivia.page.setInputFiles('dialog [name=key]', join(directory, 'new.pem'))
  await olivia.click('submit')
  await olivia.see('.apps-actor', 'Deploy bot')
  await openSection(olivia, 'grants')
  await olivia.click('approve-id')
  await submit(olivia, { integration })
  await olivia.see('dialog', 'as the bot')
  await olivia.click('submit')
  assert.match(await callGateway(await takeSecret(olivia, 'token'), '/me'), new RegExp(`^200 .*${bot}`))
  await openSection(olivia, 'webhooks')
  await olivia.click('create-webhook')
  await submit(olivia, { url: `https://127.0.0.1:${receiver.address().port}/bot` })
  await olivia.click('done')
  await olivia.see('.apps-card', '/bot')
  await olivia.click('stop-acting')

  // A new key ends the bot's webhooks.
  await useCard(olivia, 'Deploy bot', 'app-menu', 'replaceKey', 'submit')
  await downloadKey('third.pem')
  await useCard(olivia, 'Deploy bot', 'app-menu', 'act-as')
  await olivia.page.setInputFiles('dialog [name=key]', join(directory, 'third.pem'))
  await olivia.click('submit')
  await olivia.see('.apps-actor')
  await openSection(olivia, 'webhooks')
  await olivia.see('.shell-empty', 'no outgoing webhooks')
  await olivia.click('stop-acting')
})

test('a user registers and edits an OAuth client, and replaces its secret', options, async () => {
  await olivia.click('create-oauth')
  await submit(olivia, { name: 'Calendar', redirectUris: 'http://calendar.example/callback' })
  await olivia.see('dialog [role=alert]', 'redirectUris')
  await inspectScreen(olivia, 'apps-oauth')
  await submit(olivia, { redirectUris: 'https://calendar.example/callback' })
  const secret = await takeSecret(olivia, 'secret')
  await useCard(olivia, 'Calendar', 'edit')
  await olivia.page.check('[name="scopes.meetings"]')
  await olivia.page.fill('dialog [name=name]', 'Calendar 2')
  // An administrator's change behind the open form is shown, and stays.
  const findClient = async () => (await lab.identity('GET', '/v1/oauth/clients')).clients.find(({ name }) => name.startsWith('Calendar'))
  const [{ id, name, scopes }, redirectUris] = [await findClient(), ['https://calendar.example/moved']]
  await lab.identity('PUT', `/v1/oauth/clients/${id}`, { name, scopes, redirectUris })
  await olivia.click('submit')
  await olivia.see('dialog [role=alert]', 'https://calendar.example/callback → https://calendar.example/moved')
  await olivia.click('submit')
  await olivia.page.locator('dialog[open]').waitFor({ state: 'detached' })
  const saved = await findClient()
  assert.deepEqual([saved.name, saved.redirectUris, saved.scopes.toSorted()], ['Calendar 2', redirectUris, ['meetings', 'profile']])
  await useCard(olivia, 'Calendar', 'app-menu', 'replaceSecret', 'submit')
  assert.notEqual(await takeSecret(olivia, 'secret'), secret)
  await inspectScreen(olivia, 'apps-owned')
})

test('a colleague messages a bot from the catalog, and adds it to a space (BT7)', options, async () => {
  await saki.page.click('a[href="/messages"]')
  await saki.createGroup('Release', [])
  await openSection(saki, 'catalog')
  assert.match(await (await saki.see('.apps-card', 'Deploy bot')).innerText(), /Olivia Hart.*<b>deployments<\/b>.*メンション/s)
  assert.match(await (await saki.see('.apps-card', 'Calendar')).innerText(), /会議/)
  await inspectScreen(saki, 'apps-catalog')
  await useCard(saki, 'Deploy bot', 'message-bot')
  await saki.see('.msg-who h2', 'Deploy bot')
  await openSection(saki, 'catalog')
  await useCard(saki, 'Deploy bot', 'add-to-space', 'submit')
  await saki.see('.msg-notice', 'Deploy bot')
})

test('an outgoing webhook is signed, and shows why it fails (BT7)', options, async () => {
  await openSection(saki, 'webhooks')
  await saki.click('create-webhook')
  const address = `127.0.0.1:${receiver.address().port}`
  await submit(saki, { url: `http://${address}/hook` })
  await saki.see('dialog [role=alert]', 'https')
  await inspectScreen(saki, 'apps-new-webhook')
  await saki.page.selectOption('dialog [name=space]', { label: 'Release' })
  await submit(saki, { url: `https://${address}/hook` })
  const key = Buffer.from((await takeSecret(saki, 'secret')).replace('whsec_', ''), 'base64')
  await saki.page.goBack()
  await saki.send('Shipped')
  const { headers, body } = await until('a delivery', () => deliveries[0])
  const signature = createHmac('sha256', key).update(`${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`).digest('base64')
  assert.equal(headers['webhook-signature'], `v1,${signature}`)
  await openSection(saki, 'webhooks')
  await saki.see('.apps-card', 'HTTP ステータス 500')
  await inspectScreen(saki, 'apps-webhooks')
  await useCard(saki, 'Release', 'delete', 'submit')
  await saki.see('.shell-empty')
})

test('administrators control the catalog, and a blocked app is refused', options, async () => {
  await openSection(saki, 'catalog')
  await saki.see('.apps-card', 'Tracker')
  const ui = await lab.signIn()
  await ui.open('bots', 'catalog')
  await ui.action('edit', await ui.row('Calendar')).click()
  await ui.confirm({ listed: false })
  for (const name of ['Copy', 'Tracker']) {
    await ui.action('deny', await ui.row(name)).click()
    await ui.confirm()
  }
  await ui.review('catalog')
  await lab.run('ctl', 'catalog', 'set', bot, '--no-listed')

  // The page still shows the earlier catalog.
  await useCard(saki, 'Tracker', 'approve', 'submit')
  await saki.see('dialog [role=alert]', 'does not allow')
  await saki.click('cancel')
  await useCard(saki, 'Copy', 'add-to-space', 'submit')
  await saki.see('dialog [role=alert]', 'ブロック')
  await saki.click('cancel')
  for (const section of ['owned', 'catalog']) await openSection(saki, section)
  await saki.see('.shell-empty', 'カタログ')

  await useCard(olivia, 'Deploy bot', 'app-menu', 'delete', 'submit')
  await olivia.see('.apps-card', 'until an administrator allows it')
  assert.doesNotMatch(await lab.run('ctl', 'bots'), /Deploy bot/)
})
