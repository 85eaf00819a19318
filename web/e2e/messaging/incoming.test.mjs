// Incoming webhooks through the console and the web client.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab, ConsolePage, administrator } from '../console/console.mjs'
import { pictures, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'

const options = { timeout: 200_000 }
let lab
let ui
let alice
let url

before(async () => {
  lab = await ConsoleLab.start()
  ui = await lab.signIn()
  await ui.open('settings-inbound')
  await ui.saveSettings({ 'messaging.inbound_listen': ':8448' })
  await ui.review('inbound')
  await until('the service', async () => await post('https://localhost:8448/readyz', {}) === '200 ok')
  alice = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 1280, height: 900 } })
  await alice.signIn()
  await alice.createGroup('Operations', [])
  await alice.click('details')
}, options)

after(() => lab?.stop())

const post = (target, body) => new Promise((resolve, reject) => {
  request(target, { method: 'POST', ca: readFileSync(join(lab.server.data, 'tls/cert.pem')), headers: { 'content-type': 'application/json' } }, async (response) => {
    resolve(`${response.statusCode} ${(await response.toArray()).join('')}`)
  }).on('error', reject).end(JSON.stringify(body))
})

async function review(device, name) {
  await device.audit()
  if (process.env.SOTTO_PICTURES) await device.page.screenshot({ path: join(pictures, `incoming-${name}.png`) })
}

async function submitName(device, name) {
  await device.page.fill('#webhook-name', name)
  await device.audit()
  await device.page.keyboard.press('Enter')
}

async function readUrl(device, name) {
  const shown = await (await device.see('.webhook-url')).textContent()
  await review(device, name)
  await device.page.keyboard.press('Escape')
  return shown
}

async function chooseAction(device, webhook, action) {
  await device.click('webhook-menu', await device.see('.webhooks li', webhook))
  await device.click(action)
}

test("a member creates a webhook, whose message is a webhook's whatever name it claims", options, async () => {
  await new ConsolePage(alice.page).press('add-webhook')
  await submitName(alice, 'Alerts')
  url = await readUrl(alice, 'url')
  await alice.send('Watching the disks.')
  assert.equal(await post(url, { text: '*Disk* is full', username: administrator.name }), '200 ok')
  const row = await alice.row('Disk is full')
  assert.deepEqual(await row.locator('.msg-head :is(strong, .msg-tag, .webhook-username)').allTextContents(), ['Alerts', 'Webhook', administrator.name])
  await alice.see('.webhooks li', 'Last used')
  await review(alice, 'message')
})

test('a member renames it and regenerates its URL', options, async () => {
  await chooseAction(alice, 'Alerts', 'rename-webhook')
  await submitName(alice, 'Monitoring')
  await chooseAction(alice, 'Monitoring', 'regenerate-webhook')
  await alice.click('confirm')
  const previous = url
  url = await readUrl(alice, 'url')
  assert.equal(await post(previous, { text: 'a' }), '404 no_service')
  assert.equal(await post(url, { text: 'Resolved', username: 'long '.repeat(16) }), '200 ok')
  assert.equal(await (await alice.row('Resolved')).locator('.msg-head strong').textContent(), 'Monitoring')
})

test('a member adds and deletes one on a phone, in Japanese', options, async () => {
  const phone = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 390, height: 780 }, scheme: 'dark', locale: 'ja' })
  await phone.signIn()
  await phone.openSpace('Operations')
  const name = (await phone.row('Resolved')).locator('.msg-head strong')
  assert.ok(await name.evaluate((e) => e.scrollWidth <= e.clientWidth), 'the claimed name displaces the real one')
  await review(phone, 'phone-messages')
  await phone.click('details')
  await phone.see('.webhooks h3', '受信 Webhook')
  await phone.click('add-webhook')
  await submitName(phone, 'ビルド')
  const added = await readUrl(phone, 'phone-url')
  await review(phone, 'phone-list')
  await chooseAction(phone, 'ビルド', 'delete-webhook')
  await phone.click('confirm')
  await phone.page.locator('.webhooks li', { hasText: 'ビルド' }).waitFor({ state: 'detached' })
  assert.equal(await post(added, { text: 'a' }), '404 no_service')
})

test('an administrator sees and deletes it', options, async () => {
  await ui.open('incoming-webhooks')
  const row = await ui.row('Monitoring')
  assert.ok((await row.innerText()).includes(administrator.name))
  await ui.review('incoming-webhooks')
  await ui.press(ui.action('delete', row))
  await ui.confirm()
  await ui.rowGone('Monitoring')
  assert.equal(await post(url, { text: 'a' }), '404 no_service')
})

test('its owner revokes a webhook on the account page', options, async () => {
  await alice.click('add-webhook')
  await submitName(alice, 'Deployments')
  const added = await readUrl(alice, 'url')
  await alice.page.goto(`${lab.server.url}/account`)
  const row = await alice.see('[data-grant=incoming-webhook]', 'Deployments')
  await alice.click('revoke-grant', row)
  await review(alice, 'account')
  await alice.click('revoke-grant-confirm')
  await row.waitFor({ state: 'detached' })
  assert.equal(await post(added, { text: 'a' }), '404 no_service')
})
