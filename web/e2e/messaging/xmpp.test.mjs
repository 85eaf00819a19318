// The XMPP gateway through the console and the web client, against Prosody and slixmpp (row P8).
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { pictures, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { needsTool } from '../lab/require.mjs'

const scripts = join(import.meta.dirname, '../../../test/lab/prosodytest')

function startProcess(t, command, script, ...args) {
  const child = spawn(command, [join(scripts, script), ...args], { stdio: ['pipe', 'pipe', 'ignore'] })
  t.after(() => child.kill('SIGKILL'))
  let output = ''
  child.stdout.on('data', (data) => { output += data })
  return { expect: (text) => until(text, () => output.includes(text)), call: (...method) => child.stdin.write(`${JSON.stringify(method)}\n`) }
}

async function review(device, name) {
  await device.audit()
  if (process.env.SOTTO_PICTURES) await device.page.screenshot({ path: join(pictures, `xmpp-${name}.png`) })
}

test('officers enable the gateway, and a user talks to XMPP contacts', { timeout: 300_000, skip: needsTool('prosody') || needsTool('slixmpp') }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'prosody-'))
  const prosody = startProcess(t, 'sh', 'server.sh', directory, '127.0.0.1', '5222', '5347', '5348')
  t.after(() => rmSync(directory, { recursive: true }))
  const lab = await ConsoleLab.start({ config: 'messaging.content_services = true\n' })
  t.after(() => lab.stop())
  await prosody.expect("Activated service 'c2s'")
  const bob = startProcess(t, '/usr/bin/python3', 'client.py', 'bob@chat.example', '127.0.0.1', '5222', join(directory, 'cert.pem'))
  const credentials = []
  for (const name of ['olga', 'otto']) credentials.push((await lab.run('kms', 'officers', 'add', name)).trim())

  const ui = await lab.signIn()
  await ui.open('connected-services')
  const card = await ui.see('[data-service=xmpp]')
  await ui.press(ui.action('edit-settings', card))
  await ui.fill({ 'server': '127.0.0.1:5347', 'domain': 'sotto.chat.example', 'secret': 'component-secret', 'contact-domains': 'chat.example', 'mail-domain': 'example.org' })
  await ui.review('xmpp-settings')
  await ui.confirm({ credential: credentials[0] })
  await ui.press(ui.action('approve-settings', card))
  await ui.confirm({ credential: credentials[1] })
  for (const credential of credentials) {
    await ui.press(ui.action('give-consent', card))
    await ui.confirm({ credential })
  }
  await prosody.expect('successfully authenticated')
  await lab.run('ctl', 'messaging', 'settings', 'set', 'contacts', 'external=xmpp.invalid')

  const alice = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 1280, height: 800 } })
  await alice.signIn()
  await alice.click('new-conversation')
  await alice.click('new-direct', alice.page.locator('.menu'))
  const address = alice.email.replace('example.org', 'sotto.chat.example')
  await alice.see('#xmpp-help', address)
  await review(alice, 'dialog')
  await alice.page.fill('#xmpp-address', 'dave@other.example')
  await alice.click('start-xmpp')
  await alice.see('#xmpp-help', 'only these domains: chat.example')
  await alice.page.fill('#xmpp-address', 'Nobody@chat.example')
  await alice.click('start-xmpp')
  await alice.see('[data-xmpp=unencrypted]')
  await alice.send('Are you there?')
  await alice.see('[data-xmpp=undelivered]', 'does not exist')
  await review(alice, 'undelivered')

  await bob.expect('signed in')
  bob.call('send_message', address, 'Hello from <b>XMPP</b>', null, 'chat')
  await alice.openSpace('bob@chat.example')
  await alice.row('Hello from <b>XMPP</b>')
  await alice.send('Hello from Sotto')
  await bob.expect('<body>Hello from Sotto</body>')
  bob.call('send_presence_subscription', address)
  const phone = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 390, height: 780 }, scheme: 'dark', locale: 'ja' })
  await phone.signIn()
  await phone.openSpace('bob@chat.example')
  await phone.see('[data-action=accept-presence]')
  await review(phone, 'phone')
  await alice.click('accept-presence')
  await alice.see('.msg-who [data-presence=active]')
  await alice.page.reload()
  await alice.see('.msg-who [data-presence=active]')
  await alice.click('details')
  await alice.see('#xmpp-share:checked')
  await review(alice, 'details')
  await alice.click('toggle-block')
  await alice.see('[data-action=unblock-contact]')
  bob.call('send_message', address, 'Still there?', null, 'chat')
  await bob.expect('does not accept your messages')

  await ui.press(ui.action('withdraw-consent', card))
  await ui.confirm()
  await alice.see('[data-xmpp=disconnected]')
  assert.deepEqual([...alice.errors, ...phone.errors], [])
})
