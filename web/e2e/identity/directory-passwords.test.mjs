// An LDAP directory is pinned in the console, and its users sign in to the web client with its passwords.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab } from '../console/console.mjs'
import { closeDialog, submitForm } from '../console/consolesteps.mjs'
import { pictures, until } from '../lab/index.ts'
import { needsTool } from '../lab/require.mjs'

const port = 6360 // the file has a network namespace of its own
const dana = { email: 'dana@example.org', password: 'Short1!' }

/** Starts OpenLDAP with a certificate like Samba's: a negative serial number and no subject alternative name. */
async function startLdap(cwd) {
  mkdirSync(cwd)
  const run = (program, args, input) => execFileSync(program, args.split(' '), { cwd, input, stdio: 'pipe' }).toString()
  run('openssl', 'req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=dc1 -set_serial -890000000')
  writeFileSync(join(cwd, 'slapd.conf'), [
    ...['core', 'cosine', 'inetorgperson'].map((name) => `include /etc/ldap/schema/${name}.schema`), 'modulepath /usr/lib/ldap', 'moduleload back_mdb',
    `TLSCertificateFile ${cwd}/cert.pem`, `TLSCertificateKeyFile ${cwd}/key.pem`, 'database mdb', 'suffix dc=example', `directory ${cwd}`, '',
  ].join('\n'))
  run('/usr/sbin/slapadd', '-f slapd.conf', 'dn: dc=example\nobjectClass: domain\n\n'
    + `dn: uid=dana,dc=example\nobjectClass: inetOrgPerson\ncn: Dana Weiss\nsn: Weiss\nmail: ${dana.email}\nuserPassword: ${dana.password}\n`)
  const slapd = spawn('/usr/sbin/slapd', ['-f', 'slapd.conf', '-h', `ldaps://127.0.0.1:${port}`, '-d', '0'], { cwd, stdio: 'ignore' })
  await until('slapd listens', () => {
    const socket = connect(port, '127.0.0.1')
    return once(socket, 'connect').finally(() => socket.destroy())
  })
  return { slapd, fingerprint: run('openssl', 'x509 -noout -fingerprint -sha256 -in cert.pem').trim().split('=')[1] }
}

test('users sign in with the password of a pinned directory', { timeout: 300_000, skip: needsTool('slapd') }, async (t) => {
  const lab = await ConsoleLab.start()
  t.after(() => lab.stop())
  const { slapd, fingerprint } = await startLdap(join(lab.server.data, 'ldap'))
  t.after(() => slapd.kill('SIGKILL'))

  const ui = await lab.signIn(await lab.addUser('Otto Berg', ['admin', 'operator']))
  await ui.open('directories', 'ldap')
  await ui.fill({ name: 'Head office', url: 'ldaps://localhost:1', fallbackUrls: `ldaps://localhost:${port}`, baseDn: 'dc=example', passwordSignIn: true })
  await ui.press('submit')
  await ui.press('test')
  await ui.see('.findings li', fingerprint)
  await ui.review('directory-fingerprint')
  await closeDialog(ui)
  await ui.press(ui.page.locator(':is(main, dialog) summary'))
  await submitForm(ui, { pinnedCertificates: fingerprint })
  await ui.press('sync')
  await ui.row(dana.email)
  await ui.see('h2', 'Confirmation code')
  await ui.review('directory-passwords')

  const client = await lab.open({ viewport: { width: 390, height: 844 } })
  const saveScreenshot = (name) => process.env.SOTTO_PICTURES && client.page.screenshot({ path: join(pictures, `directory-${name}.png`), fullPage: true })
  await client.page.goto(`${lab.server.url}/reset-password`)
  await client.see('p', 'ask your IT department')
  await saveScreenshot('reset')
  await client.page.goto(`${lab.server.url}/sign-in`)
  await client.enterPassword({ ...dana, password: 'wrong' })
  await client.see('[role=alert]', 'Incorrect email address or password')
  slapd.kill('SIGSTOP')
  await client.enterPassword(dana)
  await client.see('[role=alert]', 'could not be checked')
  await saveScreenshot('outage')
  slapd.kill('SIGCONT')
  await client.enterPassword(dana)
  await client.page.waitForURL((url) => url.pathname !== '/sign-in')
  await client.page.goto(`${lab.server.url}/account`)
  await client.see('[data-section=directory-password]', 'work account')
  assert.equal(await client.page.locator('[name=new-password]').count(), 0)
  await saveScreenshot('account')
})
