// A new KMS serves a pilot group and then everyone, as browsers see it.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Server, chromium, spawnWatched, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'

test('people inside and outside the pilot group talk, and keep their spaces after the move (H3)', { timeout: 280_000 }, async (t) => {
  const [server, browser] = [new Server(), await chromium({ more: ['--ignore-certificate-errors'] })]
  const premises = mkdtempSync(join(tmpdir(), 'sotto-premises-'))
  const [data, token, roots] = [join(premises, 'kms'), join(server.data, 'pilot-token'), join(server.data, 'new-kms.pem')]
  let kms
  const stopKms = async () => kms?.kill() && await once(kms, 'exit')
  t.after(async () => {
    await Promise.all([browser.close(), stopKms(), server.stop()])
    rmSync(premises, { recursive: true })
  })
  await server.start()
  const [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Tanaka'].map((name) => Device.open(browser, server, name)))
  for (const { page } of [alice, bob]) await page.waitForFunction(() => window.sotto?.account)
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  const pilotUser = await until('the account', () => bob.page.evaluate(() => window.sotto.account.state.user?.id))
  writeFileSync(token, 't'.repeat(32))

  const countResources = () => JSON.parse(execFileSync(server.binary, ['kms', 'state', '--ops-socket', join(data, 'ops.sock')])).resources
  async function setStage(stage, rootsFlag) {
    server.child.kill()
    await Promise.all([server.gone, stopKms()])
    kms = spawnWatched(server.binary, [
      'kms', 'serve', '--data', data, '--identity', join(server.data, 'identity-door/identity.sock'), rootsFlag, join(server.data, 'kms-certificate.pem'),
      '--relay', server.url, '--relay-token-file', token, '--relay-roots', join(server.data, 'tls/cert.pem'),
    ], { stdio: 'ignore' })
    writeFileSync(roots, await until('the certificate of the new KMS', async () => readFileSync(join(data, 'certificate.pem'))))
    writeFileSync(server.config, `[kms]\npilot_stage = "${stage}"\npilot_users = ["${pilotUser}"]\npilot_token_file = "${token}"\npilot_roots_file = "${roots}"\n`)
    await server.start()
    await until('the new KMS connects', () => server.log.includes('kms connected'))
    await Promise.all([alice, bob].map(({ page }) => page.goto(`${server.url}/messages`)))
  }
  async function exchangeMessages(title, text) {
    for (const device of [alice, bob]) {
      await device.openSpace(title)
      await device.send(`${text} from ${device.name}`)
    }
    await Promise.all([alice.row(`${text} from Bob`), bob.row(`${text} from Alice`)])
  }

  await setStage('group', '--primary-roots')
  await alice.createGroup('Outside', [bob.name])
  assert.equal(countResources(), 0)
  await bob.createGroup('Pilot', [])
  for (const action of ['details', 'open-space', 'confirm']) await bob.click(action)
  await bob.see('[data-access=open]')
  await alice.page.goto(bob.page.url())
  await alice.click('join-space')
  assert.equal(countResources(), 1)
  for (const title of ['Outside', 'Pilot']) await exchangeMessages(title, `Hello ${title}`)

  await setStage('everyone', '--secondary-roots')
  await alice.createGroup('Moved', [bob.name])
  assert.equal(countResources(), 2)
  for (const title of ['Outside', 'Pilot', 'Moved']) await exchangeMessages(title, `Again ${title}`)
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
