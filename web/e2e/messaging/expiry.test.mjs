// Row RT1: an open page discards expired messages, and keeps a thread with later replies reachable.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { needsTool } from '../lab/require.mjs'

const server = new Server()
const skip = needsTool('sqlite3')
let browser

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()])
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

const runCtl = (...args) => execFileSync(server.binary, ['ctl', '-data', server.data, 'messaging', ...args], { encoding: 'utf8' })

function backdateMessages(throughSequence) {
  const fortyDays = 40 * 24 * 3600 * 1e6
  execFileSync('sqlite3', ['-cmd', '.timeout 60000', join(server.data, 'core.db'), `UPDATE msg_message SET created = created - ${fortyDays} WHERE sequence <= ${throughSequence}`])
}

test('an open page discards expired messages', { timeout: 240_000, skip }, async () => {
  const alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  await alice.page.click('a[href="/messages"]')
  await alice.createGroup('Plans', [])
  for (const text of ['Old', 'Question']) await alice.send(text)
  await alice.act('Question', 'reply')
  await alice.send('Answer', '.msg-panel')
  await alice.row('Answer', '.msg-panel')
  await alice.send('Recent')
  await alice.row('Recent')

  runCtl('settings', 'set', 'retention', 'days=30', '--yes')
  backdateMessages(2)
  assert.match(runCtl('expire'), /expired messages +2\n/)
  const rows = alice.page.locator('.msg-main .msg-row')
  await until('only the deleted thread root and the recent message remain', async () => {
    assert.doesNotMatch(await alice.page.locator('body').innerText(), /Old|Question/)
    assert.match((await rows.allInnerTexts()).join('|'), /^[^|]*deleted[^|]*1 reply[^|]*\|[^|]*Recent[^|]*$/)
    return true
  })
  await alice.row('Answer', '.msg-panel')
  assert.deepEqual(alice.errors, [])
})
