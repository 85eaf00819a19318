// Rows I1 and I2: a preset in the console, the cause of a refusal, and a command that signs in through the browser.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { ConsoleLab } from '../console/console.mjs'
import { pictures, until } from '../lab/index.ts'
import { startOidcProvider } from './providers.mjs'

const users = { dana: { email: 'dana@example.org', name: 'Dana Ito', email_verified: false } }
const axeSource = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

async function saveCertificate(server) {
  const socket = connect({ host: 'localhost', port: Number(new URL(server.url).port), rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const file = join(server.data, 'server.pem')
  writeFileSync(file, new X509Certificate(socket.getPeerCertificate().raw).toString())
  socket.destroy()
  return file
}

// Row I2.
test('a provider from a preset signs a command in', { timeout: 280_000 }, async (t) => {
  const lab = await ConsoleLab.start({ config: '[server]\nurl = "https://localhost:8443"\n' })
  t.after(() => lab.stop())
  const ui = await lab.signIn()
  await ui.open('providers')
  await ui.press('add-oidc')
  await ui.fill({ preset: 'google' })
  assert.equal(await ui.page.inputValue('[name=issuer]'), 'https://accounts.google.com')
  await ui.fill({ preset: 'keycloak' })
  await ui.see('.provider-steps', 'Group Membership')
  const provider = await startOidcProvider(users, await ui.page.locator('.provider-steps code').allInnerTexts())
  t.after(provider.stop)
  await ui.press(ui.page.locator('main summary'))
  await ui.fill({
    mailDomains: 'example.org', issuer: provider.issuer, clientId: provider.clientId, clientSecret: provider.clientSecret, enabled: true,
    clockToleranceSeconds: 600, privateNetwork: true, caCertificates: readFileSync(provider.certificateFile, 'utf8'),
  })
  await ui.review('provider-preset')
  await ui.press('submit')
  await ui.see('.card', 'No recent problems')
  assert.match(await lab.run('ctl', 'sso', 'show', 'Keycloak'), /preset +keycloak\nclock tolerance +600s/)

  const roots = await saveCertificate(lab.server)
  const runCommand = async (action, options) => {
    const command = spawn(lab.server.binary, ['apps', '--server', lab.server.url, '--server-roots', roots, '--user', users.dana.email, '--sso', '--no-browser', 'register', 'Reports'])
    t.after(() => command.kill())
    const closed = once(command, 'close')
    let output = ''
    for (const stream of [command.stdout, command.stderr]) stream.on('data', (text) => { output += text })
    await until('the command prints a URL', () => command.exitCode !== null || /^https:\S+\n/m.test(output))
    assert.equal(command.exitCode, null, output)
    const user = await lab.open(options)
    await user.page.goto(/^https:\S+/m.exec(output)[0])
    await provider.logIn(user.page, 'dana')
    await user.action(action).waitFor()
    assert.doesNotMatch(user.page.url(), /code=/)
    await user.page.evaluate(axeSource)
    assert.deepEqual(await user.page.evaluate(async () => (await window.axe.run({ runOnly: ['wcag2a', 'wcag2aa'] })).violations.map(({ id }) => id)), [])
    if (process.env.SOTTO_PICTURES) await user.page.screenshot({ path: join(pictures, `${action}.png`) })
    await user.press(action)
    const [status] = await closed
    const heading = await user.page.evaluate(() => document.querySelector('h1').textContent)
    await user.page.close()
    return { status, output, heading }
  }
  const canceled = await runCommand('cancel-program', { scheme: 'dark', locale: 'ja-JP', viewport: { width: 390, height: 700 } })
  assert.match(canceled.output, /canceled in the browser/)
  assert.match((await runCommand('allow-program')).output, /not been given access/)

  await ui.page.reload()
  await ui.see('.findings li:has-text("email_verified is false")', '--trust-unverified-email')
  await ui.page.setViewportSize({ width: 390, height: 800 })
  await ui.review('provider-problems')
  await ui.press(ui.page.locator('main summary'))
  await ui.fill({ trustUnverifiedEmail: true })
  await ui.press('submit')
  await until('the setting is saved', async () => /trust unverified email +true/.test(await lab.run('ctl', 'sso', 'show', 'Keycloak')))
  const allowed = await runCommand('allow-program')
  assert.deepEqual([allowed.status, allowed.heading], [0, 'Return to the program'], allowed.output)
  assert.match(JSON.stringify(await lab.identity('GET', '/v1/integrations')), /"Reports"/)
})
