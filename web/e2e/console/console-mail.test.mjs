// Mail, the organization's name and logo, and user limits are set in the console and then used.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { ConsoleLab, administrator, password } from './console.mjs'
import { until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { review } from '../identity/policylab.mjs'
import { Postfix } from '../identity/postfix.mjs'
import { needsTool } from '../lab/require.mjs'

const options = { timeout: 120_000 }
const organization = 'Kita & Söhne <Research>'
const logo = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 10 10"><circle cx="5" cy="5" r="5" fill="#b3261e"/><path d="M3 2v6m4-6L3 5l4 3" stroke="#fff" fill="none"/></svg>'
const postfix = new Postfix()
let lab, ui, bob

async function submitForm(device, values) {
  for (const [name, value] of Object.entries(values)) await device.page.fill(`main [name=${name}]`, value)
  await device.page.keyboard.press('Enter')
}

const readAudit = async () => (await lab.identity('GET', '/v1/audit?limit=1000')).rows

async function saveSettings(values) {
  const records = (await readAudit()).length
  await ui.fill(values)
  await ui.press('submit')
  await until('the change is audited', async () => (await readAudit()).length > records)
  await ui.see('.notices', 'Saved')
}

describe('mail, branding and user limits', { skip: needsTool('postfix') }, () => {
  before(async () => {
    await postfix.start()
    lab = await ConsoleLab.start()
    ui = await lab.signIn()
  }, options)
  after(() => Promise.all([postfix.stop(), lab?.stop()]))

  test('the logo can be any image, and nothing else', options, async () => {
    await ui.open('branding')
    await ui.page.setInputFiles('[name=logo]', { name: 'logo.png', mimeType: 'image/png', buffer: Buffer.from('<html>') })
    await ui.see('main', 'not a supported image')
    await ui.page.setInputFiles('[name=logo]', { name: 'misnamed.png', mimeType: 'image/png', buffer: await ui.page.screenshot({ type: 'jpeg' }) })
    await ui.press('remove-logo')
    await ui.page.setInputFiles('[name=logo]', { name: 'logo.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(`\uFEFF${logo}\r\n`) })
    await ui.action('remove-logo').waitFor()
    await saveSettings({ name: organization })
    await ui.review('branding')
  })

  test('a test message explains a wrong setting, and arrives with the right ones', options, async () => {
    await ui.open('mail')
    await saveSettings({ host: '127.0.0.1', port: postfix.port, username: 'sotto', password: 'wrong', from: 'sotto@example.org' })
    await ui.press('send-test')
    await ui.see('[role=alert]', 'unknown authority')
    await saveSettings({ password: 'wrong', roots: postfix.roots })
    await ui.press('send-test')
    await ui.see('[role=alert]', '535')
    await saveSettings({ password: postfix.password, selfServiceReset: true })
    await ui.press('send-test')
    const { source, html } = await postfix.take(administrator.email, organization)
    assert.match(source, /with \w+SMTPSA/) // with TLS and authentication
    assert.match(source, /Content-Id: <logo.png>/i)
    assert.match(html, /cid:logo.png.*Söhne &lt;Research&gt;/)
    await ui.see('.badge', 'Working')
    await ui.review('mail')
    assert.equal((await readAudit()).filter(({ event }) => event === 'mail.settings').length, 3)
  })

  // Row BT10: the new user's pages have the organization's name and logo.
  test('a mailed invitation creates an account', options, async () => {
    await ui.open('users')
    await ui.press('invite')
    await ui.confirm({ email: 'bob@example.org' })
    const shown = new URL(await (await ui.see('dialog code')).innerText())
    await ui.fill({ language: 'ja' })
    await ui.press('mail-code')
    const { link } = await postfix.take('bob@example.org', 'アカウントを作成')
    assert.deepEqual(new URL(link).hash.slice(1).split('&').toSorted(), shown.hash.slice(1).split('&').toSorted())
    await ui.review('mail-invitation')
    await ui.page.keyboard.press('Escape')

    bob = await Device.open(lab.browser, lab.server, 'Bob Ito')
    await bob.page.goto(link)
    await bob.see('.brand:has(img)', organization)
    await submitForm(bob, { name: 'Bob Ito', password })
    await bob.see('.shell-brand:has(img)', organization)
    await review(bob, 'branding-application')
  })

  test('an invitee gets a request, an update and a cancellation', options, async () => {
    await bob.page.goto(lab.server.url)
    await bob.click('schedule')
    await bob.page.fill('#plan-title', 'Budget 予算')
    await bob.page.selectOption('#plan-repeat', 'weekly')
    await bob.page.fill('#plan-invitees', 'alice')
    await bob.click('add-invitee')
    await bob.click('plan')
    const request = await postfix.take(administrator.email, 'has invited you')
    const guest = await Device.open(lab.browser, lab.server, 'Guest', '/', { viewport: { width: 390, height: 800 }, scheme: 'dark' })
    await guest.page.goto(request.link)
    await guest.see('main', 'Budget 予算')
    await guest.see('.brand:has(img)', organization)
    await review(guest, 'branding-join')
    await guest.page.close()

    await bob.click('edit-meeting')
    await bob.see('[data-action=remove-invitee]', administrator.name)
    await bob.page.fill('#plan-title', 'Budget, part 2')
    await bob.click('plan')
    const update = await postfix.take(administrator.email, 'has changed')
    await bob.see('dialog h2', 'Meeting updated')
    await bob.click('cancel')
    await bob.click('cancel-confirm')
    const messages = [request, update, await postfix.take(administrator.email, 'has canceled')]
    const read = (property) => messages.map(({ calendar }) => new RegExp(`^${property}:(.*)`, 'm').exec(calendar)[1])
    assert.deepEqual([read('METHOD'), read('SEQUENCE'), new Set(read('UID')).size], [['REQUEST', 'REQUEST', 'CANCEL'], ['1', '2', '3'], 1])
    assert.deepEqual(messages.map(({ source }) => /text\/calendar; method=(\w+)/.exec(source)[1]), read('METHOD'))
    await bob.page.close()
  })

  // Row AD7.
  test('a feature is limited to one user', options, async () => {
    await ui.open('policies', 'features')
    await ui.press('limit')
    await ui.confirm({ users: 1 })
    const row = await ui.see('tbody tr:has(.badge)')
    assert.deepEqual((await row.locator('td, th').allInnerTexts()).slice(1, 5), ['1', '1', '0', '1'])
    await ui.review('feature-limits')
    await ui.press('users')
    await ui.see('dialog tr', /Bob Ito.*Waiting/)
    await ui.review('feature-users')
    await ui.page.keyboard.press('Escape')
    assert.match(await lab.run('ctl', 'features', 'limit'), /meetings +1 +1 +1/)
  })

  test('a member resets a forgotten password, and is refused the limited feature', options, async () => {
    bob = await Device.open(lab.browser, lab.server, 'Bob Ito', '/sign-in', { viewport: { width: 390, height: 800 } })
    await bob.page.click('a[href^="/reset-password"]')
    await bob.see('[data-action=have-code]')
    await submitForm(bob, { email: 'bob@example.org' })
    await bob.see('[role=status]', 'on its way')
    await review(bob, 'reset-request')
    await bob.page.goto((await postfix.take('bob@example.org', 'password reset')).link)
    await submitForm(bob, { 'new-password': 'another walrus under marble' })
    await bob.see('.shell-nav')
    const refusal = await bob.page.evaluate(async (url) => {
      const headers = { 'content-type': 'application/json', ...await window.sotto.account.do.authorization('POST', url) }
      return (await fetch(url, { method: 'POST', headers, body: '{}' })).status
    }, '/api/v1/meetings')
    assert.equal(refusal, 403)
  })

  test('imported users are mailed their links', options, async () => {
    await ui.open('users', 'import')
    await ui.page.setInputFiles('[name=file]', { name: 'users.csv', mimeType: 'text/csv', buffer: Buffer.from('email,name\ncarol@example.org,Carol\n') })
    for (const action of ['submit', 'apply', 'mail-codes']) await ui.press(action)
    assert.match((await postfix.take('carol@example.org', 'has created a Sotto account')).link, /reset-password#code=/)
  })

  test('the configuration file wins, and the page says so', options, async () => {
    lab.server.child.kill('SIGTERM')
    await lab.server.gone
    writeFileSync(lab.server.config, `[server]\nurl = "${lab.server.url}"\n[mail]\nserver = "localhost:${postfix.port}"\nfrom = "file@example.org"\n`)
    await lab.server.start()
    await until('the identity service', () => lab.identity('GET', '/v1/mail'))
    await ui.page.setViewportSize({ width: 390, height: 800 })
    await ui.page.reload()
    await ui.open('mail')
    await ui.see('main', 'come from [mail]')
    assert.equal(await (await ui.see('[name=from]:disabled')).inputValue(), 'file@example.org')
    await ui.review('mail-file')
  })
})
