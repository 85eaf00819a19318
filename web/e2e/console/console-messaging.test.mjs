// The console's pages for keys, messaging and compliance, with eDiscovery on the customer's side (H2).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { closeDialog, expectRefusal, pick, readSecret, submitForm } from './consolesteps.mjs'
import { spawnWatched, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'

/** Records what the page and its worker send to and receive from the appliance. */
function recordTraffic(page, traffic) {
  page.on('request', (request) => traffic.push(request.url(), request.postData() ?? ''))
  page.on('response', (response) => response.url().includes('/api/') && response.text().then((text) => traffic.push(text), () => {}))
  page.on('websocket', (socket) => ['framesent', 'framereceived'].forEach((event) => socket.on(event, ({ payload }) => traffic.push(String(payload)))))
}

test('the console manages keys and messaging (E1, E2, H2)', { timeout: 600_000 }, async (t) => {
  const premises = mkdtempSync(join(tmpdir(), 'sotto-premises-'))
  const [contentDirectory, tokenFile] = [join(premises, 'content'), join(premises, 'token')]
  writeFileSync(tokenFile, randomBytes(16).toString('hex'))
  const lab = await ConsoleLab.start({ config: `[messaging]\ncontent_token_file = "${tokenFile}"\n` })
  let contentProcess
  t.after(async () => {
    if (contentProcess?.kill()) await once(contentProcess, 'exit')
    rmSync(premises, { recursive: true })
    await lab.stop()
  })
  const traffic = []
  const prepare = (page) => recordTraffic(page, traffic)
  const [ui, carol, bob] = await Promise.all([lab.signIn(administrator, { prepare }), lab.addUser('Carol Ito', ['compliance']), lab.addUser('Bob Tanaka')])
  const officer = await lab.signIn(carol, { prepare })
  const sender = await Device.open(lab.browser, lab.server, bob.name, '/sign-in')
  await sender.signIn()
  await sender.page.waitForFunction(() => window.sotto?.account.state.user)
  await sender.page.goto(`${lab.server.url}/messages`)
  await sender.createGroup('Project Kestrel', ['Alice Moreau'])
  const credentials = {}
  const officerFile = (name) => join(lab.server.data, `${name}.officer`)
  const readSettings = () => lab.admin('GET', '/admin/v1/messaging/settings')
  const attachment = randomBytes((4 << 20) + 1000) // two chunks

  await t.test('officers are appointed and removed', async () => {
    await ui.open('officers')
    await ui.see('.callout', 'command line')
    for (const name of ['olga', 'otto']) {
      credentials[name] = (await lab.run('kms', 'officers', 'add', name)).trim()
      writeFileSync(officerFile(name), credentials[name], { mode: 0o600 })
    }
    await ui.open('keys')
    await ui.open('officers')
    await ui.press('appoint')
    await expectRefusal(ui, { name: 'deputy', credential: 'ko_wrong' }, 'not the credential')
    await ui.confirm({ credential: credentials.olga })
    credentials.deputy = await readSecret(ui)
    await ui.row('deputy')
    await ui.review('officers')
  })

  await t.test('a second, independent officer approves eDiscovery', async () => {
    await lab.run('content', 'enable', 'ediscovery', '-dir', contentDirectory, '-officer-file', officerFile('olga'))
    // The service runs apart from the appliance, and dials it.
    contentProcess = spawnWatched(lab.server.binary, [
      'content', 'serve', '-dir', contentDirectory, '-server', lab.server.url, '-token-file', tokenFile,
      '-kms-roots', join(lab.server.data, 'kms-certificate.pem'), '-server-roots', join(lab.server.data, 'tls/cert.pem'),
    ], { stdio: 'ignore' })
    await officer.open('ediscovery')
    await officer.see('.callout', 'not running')
    await officer.open('holds')
    await ui.open('consent')
    await ui.row('Requested by olga')
    await ui.review('consent')
    await ui.press(ui.action('give-consent', await ui.row('Requested by olga')))
    await expectRefusal(ui, { credential: credentials.deputy }, 'independent officer')
    await ui.confirm({ credential: credentials.otto })
    await ui.row(/ediscovery\s*Consented/)
    await ui.press('approve-service')
    await ui.see('dialog[open]')
    await ui.review('consent-approve')
    await ui.confirm({ credential: credentials.otto })
    await lab.run('content', 'enable', 'ediscovery', '-dir', contentDirectory, '-officer-file', officerFile('olga')) // spares the service's 30 s retry
    await ui.open('officers')
    await ui.press(ui.action('remove', await ui.row('deputy')))
    await ui.confirm({ credential: credentials.otto })
    await ui.rowGone('deputy')
  })

  await t.test('a legal hold is placed', async () => {
    assert.equal(await ui.page.locator('nav a[href="#/holds"], nav a[href="#/ediscovery"]').count(), 0)
    await officer.open('holds')
    await officer.press('place')
    await expectRefusal(officer, { name: 'case-17' }, 'at least one')
    await pick(officer, 'accounts', 'bob', 'Bob Tanaka')
    await officer.confirm()
    await officer.see('tbody tr:has-text("In force")', 'Bob Tanaka')
    await officer.review('holds')
  })

  await t.test('a compliance officer searches and extracts, and the appliance relays only ciphertext', async () => {
    for (const text of ['The merger closes on Friday. <b>Keep it quiet.</b>', '=合併の資料を送りました merger', 'Lunch at noon?']) {
      await sender.send(text)
      await sender.row(text)
    }
    await sender.attach({ name: 'merger terms.pdf', mimeType: 'application/pdf', buffer: attachment })
    await sender.sendFiles(1, 'Latest draft')
    await sender.row('Latest draft')
    await sender.act('closes on Friday', 'message-menu', 'delete', 'confirm')
    await sender.page.locator('.msg-row', { hasText: 'closes on Friday' }).waitFor({ state: 'detached' })
    const { id } = (await lab.identity('GET', '/v1/users?search=bob')).users[0]
    await lab.identity('PUT', `/v1/users/${id}`, { state: 'disabled' })

    await officer.open('ediscovery')
    const today = new Date().toLocaleDateString('sv')
    await officer.fill({ text: 'mergers', matter: 'case-17', from: today, until: today })
    await pick(officer, 'senders', 'tanaka', 'Bob Tanaka')
    await officer.press('submit')
    await officer.see('[role=status]', '3 found, ordered')
    await officer.see('tbody tr:has-text("<b>Keep it quiet.</b>")', 'Deleted')
    await officer.review('ediscovery')
    await officer.press(officer.action('details', await officer.row('合併')))
    await officer.see('dialog[open]', 'Alice Moreau')
    await officer.review('ediscovery-message')
    await closeDialog(officer)

    const save = async (start) => (await Promise.all([officer.page.waitForEvent('download'), start()]))[0].path()
    assert.ok(readFileSync(await save(() => officer.press('download'))).equals(attachment))
    await officer.press('export')
    const archive = await save(() => officer.confirm())
    const extract = (name) => execFileSync('python3', ['-c', 'import sys, zipfile; sys.stdout.buffer.write(zipfile.ZipFile(sys.argv[1]).read(sys.argv[2]))', archive, name], { maxBuffer: 1 << 24 })
    const manifest = JSON.parse(extract('export.json'))
    const records = String(extract('messages-0001.jsonl')).trim().split('\n').map((line) => JSON.parse(line))
    const [space] = manifest.spaces
    assert.deepEqual([manifest.records, space.title, space.members.length, space.formerMembers.length], [3, 'Project Kestrel', 1, 1])
    for (const record of records) assert.ok(record.space === space.id && record.sender.startsWith(id) && Date.now() - Date.parse(record.created) < 3_600_000)
    for (const { path, sha256 } of manifest.entries) assert.equal(createHash('sha256').update(extract(path)).digest('hex'), sha256)
    assert.ok(extract(manifest.entries[0].path).equals(attachment))
    assert.match(String(extract('messages-0001.csv')), /,Bob Tanaka,bob@example\.org,.*,'=合併/)
    await officer.fill({ text: 'plan NOT quiet' })
    await officer.press('submit')
    await officer.see('.callout', 'NOT is not a supported operator')

    await officer.open('key-audit')
    await officer.fill({ event: 'disclosure' })
    await officer.see('tbody tr:has-text("mergers")', 'Carol Ito')
    await officer.review('key-audit')
    await officer.press('verify')
    await officer.see('dialog[open]', 'intact')
    await closeDialog(officer)
    const seen = traffic.filter((text) => !text.includes('/console/')).join('\n')
    assert.match(seen, /services\/ediscovery\/requests/)
    for (const secret of ['merger', 'Kestrel', credentials.otto]) assert.ok(!seen.includes(secret), `the appliance saw ${secret}`)
  })

  await t.test('DLP alerts are listed newest first', async () => {
    const provider = createServer((request, response) => request.resume().on('end', () => response.end('{"action": "flag", "rule": "confidential"}'))).listen(0, '127.0.0.1').unref()
    await once(provider, 'listening')
    await lab.run('content', 'dlp', 'set', 'acme', `http://127.0.0.1:${provider.address().port}/check`, '-history')
    for (const name of ['olga', 'otto']) await lab.run('content', 'enable', 'dlp', '-officer-file', officerFile(name))
    const alerts = officer.page.locator('tbody tr', { hasText: 'Flagged' })
    await until('three alerts', async () => {
      await officer.open('holds')
      await officer.open('dlp')
      await officer.page.locator('.loading').first().waitFor({ state: 'detached' })
      return await alerts.count() >= 3
    })
    const sequences = (await alerts.allInnerTexts()).map((text) => Number(/#(\d+)/.exec(text)[1]))
    assert.ok(sequences[0] > sequences.at(-1), String(sequences))
    await officer.row('DLP provider')
    await officer.review('dlp')
    await ui.open('consent')
    await ui.press(ui.action('withdraw-consent', await ui.row(/dlp\s*Consented/)))
    await ui.confirm()
    await ui.row(/dlp\s*No consent/)
    await ui.press(ui.action('remove-service', await ui.row('content-dlp')))
    await ui.confirm()
    await ui.rowGone('content-dlp')
  })

  await t.test('keys are rotated, and a deletion needs two officers', async () => {
    await ui.open('keys')
    await ui.press('rotate-kek')
    await ui.confirm()
    await ui.see('.details', 'Version 2')
    await ui.review('keys')
    await ui.press(ui.page.locator('tbody a').first())
    await ui.press('rotate-resource')
    await ui.row('Previous')
    await ui.press('request-deletion')
    await ui.confirm({ days: 7, credential: credentials.olga })
    await ui.press('approve-deletion')
    await ui.confirm({ credential: credentials.otto })
    await ui.see('.details', 'Disabled')
    await ui.review('key-resource')
    await ui.press('cancel-deletion')
    await ui.confirm({ credential: credentials.olga })
    await ui.see('.details', 'Active')
  })

  await t.test('contact and file policies are stored', async () => {
    const [research, trading] = await Promise.all(['Research', 'Trading'].map((name) => lab.identity('POST', '/v1/groups', { name })))
    await ui.open('messaging-policy')
    await submitForm(ui, { mode: 'listed', domains: 'Partner.example' })
    await ui.press('add-rule')
    await pick(ui, 'between', 'rese', 'Research')
    await pick(ui, 'and', 'trad', 'Trading')
    await ui.confirm()
    await ui.row('Research')
    await ui.press('add-rule')
    await pick(ui, 'between', 'carol', 'Carol Ito')
    await pick(ui, 'and', '*', 'Everyone')
    await ui.confirm({ action: 'allow' })
    await ui.press('move-up')
    await ui.see('tbody tr:first-child', 'Carol Ito')
    await ui.review('messaging-policy')
    await ui.open('messaging-policy', 'files')
    await ui.see('.card:nth-child(2) form')
    await ui.page.locator('[role=combobox]').first().fill('rese')
    await ui.see('[role=option]', 'Research')
    await ui.page.keyboard.press('Enter')
    await submitForm(ui, { networks: '192.0.2.0/24', 'clients.browser': true })
    await ui.review('messaging-files')
    const { contacts, uploads } = await readSettings()
    assert.deepEqual([contacts.external, contacts.rules[0].and, contacts.rules[1]], [['partner.example'], ['*'], { action: 'deny', between: [`group:${research.id}`], and: [`group:${trading.id}`] }])
    assert.deepEqual(uploads, { allow: true, clients: ['browser'], networks: ['192.0.2.0/24'], groups: [research.id] })
  })

  await t.test('the retention period is shortened, and a user is erased', async () => {
    await officer.open('holds')
    await officer.press('release')
    await officer.confirm()
    await officer.row('Released')
    await ui.open('retention')
    await submitForm(ui, { expires: true, days: 365 })
    await ui.confirm()
    assert.equal((await readSettings()).retention.days, 365)
    await ui.review('retention')
    await ui.press('expire')
    await ui.see('.notice', 'deleted: 0')
    await ui.press('erase')
    await pick(ui, 'accounts', 'bob', 'Bob Tanaka')
    await ui.confirm()
    await ui.see('.notice', 'Messages erased: 3')
  })

  await t.test('an admin token opens the messaging settings, and no page about accounts or keys', async () => {
    const holder = await lab.signInWithToken()
    await holder.open('messaging-policy')
    await holder.row('group:g_')
    assert.equal(await holder.page.locator(['users', 'keys', 'consent', 'holds', 'ediscovery'].map((id) => `nav a[href="#/${id}"]`).join()).count(), 0)
    await holder.page.close()
  })

  await t.test('bots and integrations are blocked, allowed and deleted', async () => {
    await ui.open('bots', 'policy')
    await submitForm(ui, { allowNew: false })
    await lab.identity('POST', '/v1/bots', { name: 'Echo', owner: (await lab.identity('GET', '/v1/users?search=alice')).users[0].id, thumbprint: randomBytes(32).toString('base64url') })
    await ui.open('bots')
    await ui.press('allow')
    await ui.row('Allowed')
    await ui.review('bots')
    await ui.press('users')
    await ui.see('dialog[open] .empty', 'No users')
    await closeDialog(ui)
    await ui.press('deny')
    await ui.confirm()
    await ui.row('Blocked')
    await ui.press('delete')
    await ui.confirm()
    await ui.rowGone('Echo')

    const owner = await Device.open(lab.browser, lab.server, carol.name)
    await owner.account('signIn', carol.email, carol.password)
    const { id } = await owner.account('callIdentity', 'POST', '/v1/integrations', { name: 'Issue tracker' })
    await ui.open('bots', 'integrations')
    await ui.press('allow')
    await ui.row('Allowed')
    await owner.account('callIdentity', 'POST', '/v1/approvals', { integration: id, thumbprint: randomBytes(32).toString('base64url') })
    await ui.review('integrations')
    await ui.press('users')
    await ui.press('revoke')
    await ui.confirm()
    await ui.see('dialog[open] .empty', 'No users')
    assert.deepEqual((await owner.account('callIdentity', 'GET', '/v1/approvals')).approvals, [])
  })
})
