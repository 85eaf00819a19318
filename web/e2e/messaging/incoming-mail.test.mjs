// Mail into a space through the console and the web client.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab, ConsolePage, administrator } from '../console/console.mjs'
import { pictures, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { needsTool } from '../lab/require.mjs'

const server = '127.0.0.1:2525'
const sample = join(import.meta.dirname, '../../../feature/messaging/mailformat/testdata/mutt-iso-2022-jp.eml')
const image = join(import.meta.dirname, '../../public/icons/icon-192.png')

/** Resolves to the transcript. */
const deliver = (to, ...flags) => new Promise((resolve) => {
  execFile('swaks', ['--server', server, '--helo', 'client.example', '--from', 'ann@example.com', '--to', to, '--suppress-data', ...flags], (_, out) => resolve(out))
})

async function review(device, name) {
  await device.audit()
  if (process.env.SOTTO_PICTURES) await device.page.screenshot({ path: join(pictures, `mail-${name}.png`) })
}

test('mail reaches a space from the consent until the space is deleted (BT11)', { timeout: 400_000, skip: needsTool('swaks') }, async (t) => {
  const lab = await ConsoleLab.start()
  t.after(() => lab.stop())
  const credential = (await lab.run('kms', 'officers', 'add', 'olga', '--single-administrator')).trim()
  const ui = await lab.signIn()
  await ui.open('settings-inbound')
  await ui.saveSettings({ 'messaging.inbound_smtp_listen': server })
  await ui.open('connected-services')
  const card = ui.page.locator('[data-service="mail"]')
  await ui.press(ui.action('edit-settings', card))
  await ui.confirm({ domain: 'spaces.example.org', credential })
  await ui.press(ui.action('give-consent', card))
  await ui.review('mail-consent')
  await ui.confirm({ credential })

  const alice = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 1280, height: 900 } })
  await alice.signIn()
  await alice.createGroup('Support', [])
  await alice.click('details')
  await new ConsolePage(alice.page).press('add-address')
  await alice.page.fill('#address-name', 'Inbox')
  await alice.page.fill('#address-senders', 'ann')
  assert.match(await alice.page.locator('#address-senders').evaluate((e) => e.validationMessage), /“ann” is not an address/)
  await alice.page.fill('#address-senders', 'Ann <Ann@example.com>')
  await review(alice, 'dialog')
  await alice.click('confirm')
  const address = await (await alice.see('.webhook-url')).textContent()
  await alice.page.keyboard.press('Escape')
  await until('the service', async () => (await deliver(address, '--quit-after', 'RCPT')).includes('gets this'))

  assert.match(await deliver(address, '--h-Subject', 'New logo', '--body', 'Is <b>this</b> right?', '--attach', `@${image}`), /OK: queued/)
  const row = await alice.row('Is <b>this</b> right?')
  assert.deepEqual(await row.locator('.msg-head :is(strong, .msg-tag, .mail-author)').allTextContents(), ['Inbox', 'Unverified email', 'From: ann@example.com'])
  await row.locator('img[src^="blob:"]').waitFor()
  assert.match(await deliver(address, '--data', `@${sample}`), /550 5\.7\.1/)
  await alice.click('address-menu')
  await alice.click('edit-address')
  await alice.page.fill('#address-senders', 'ann@example.com\nexample.org')
  await alice.click('confirm')
  await alice.see('.mail-addresses li', '@example.org')
  assert.match(await deliver(address, '--data', `@${sample}`), /OK: queued/)
  await alice.row('（最終版）.csv')
  const report = '<p><s>Monday</s> Friday<table><tr><th>Host<th>Errors<th>Warnings<tr><td><p>db1<td><td bgcolor=red>7</table>'
  assert.match(await deliver(address, '--h-Subject', 'Nightly report', '--h-Content-Type', 'text/html', '--body', report), /OK: queued/)
  assert.deepEqual(await (await alice.row('original.html')).locator('td').allTextContents(), ['db1', '', '7'])
  await review(alice, 'messages')
  await alice.act('New logo', 'message-menu', 'delete', 'confirm')
  await alice.see('.msg-tag', 'Webhook or email')

  const phone = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 390, height: 780 }, scheme: 'dark', locale: 'ja' })
  await phone.signIn()
  await phone.openSpace('Support')
  await phone.row('予定表を送付します')
  await review(phone, 'phone-messages')
  await phone.click('details')
  await phone.click('address-menu')
  await phone.click('regenerate-address')
  await phone.click('confirm')
  const next = await (await phone.see('.webhook-url')).textContent()
  await review(phone, 'phone-address')
  assert.match(await deliver(address), /550 5\.1\.1/)
  assert.match(await deliver(next), /OK: queued/)

  await ui.open('incoming-webhooks')
  assert.match(await (await ui.row('Inbox')).innerText(), /Email/)
  await ui.open('spaces')
  for (const action of ['archive', 'delete']) {
    await ui.press(action)
    await ui.confirm()
  }
  assert.doesNotMatch(await lab.run('kms', 'webhooks', 'list'), /Inbox/)
})
