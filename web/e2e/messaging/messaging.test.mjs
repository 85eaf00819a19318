// Messaging through the page, with three browser profiles. SOTTO_PICTURES=docs/img writes the screenshots of the manual.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, pictures, Server } from '../lab/index.ts'
import { Device, enableService } from './messaging.mjs'

const server = new Server()
let browser

const screenshot = ({ page }, name) => process.env.SOTTO_PICTURES && page.screenshot({ path: join(pictures, `${name}.png`), animations: 'disabled' })

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()])
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

// Rows A9, F6, FI3 and C17.
test('two browsers converse, also offline, share a file and search, and a third device shows the history', { timeout: 240_000 }, async () => {
  const [alice, bob] = await Promise.all([['Alice Moreau', 'en-US'], ['Bob Ito', 'ja-JP']].map(([name, locale]) => Device.open(browser, server, name, '/', { locale })))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('a[href="/messages"]')))
  const consent = enableService(server, 'search', alice)

  await alice.createGroup('企画', ['Bob'])
  await alice.send('The client **cancelled** the order because of a broken <img src=x> in our mail.')
  await bob.see('.msg-space .msg-badge', '1')
  await bob.openSpace('企画')
  assert.equal(await (await bob.row('cancelled')).locator('.msg-text').innerHTML(), '<p>The client <strong>cancelled</strong> the order because of a broken &lt;img src=x&gt; in our mail.</p>')

  const offline = ['修正した見積書を先ほど送りました。', '議事録も送ってもらえますか？']
  await bob.page.context().setOffline(true)
  for (const text of offline) await bob.send(text)
  await bob.see('.msg-row.pending', offline[1])
  await bob.page.context().setOffline(false)
  await alice.shows(['The client cancelled the order because of a broken <img src=x> in our mail.', ...offline])

  const file = { name: '議事録 & notes.html', mimeType: 'text/html', buffer: randomBytes((4 << 20) + 1) }
  await alice.attach(file)
  await alice.sendFiles(1, 'Here they are. We are not cancelling the launch.')
  const saved = await bob.download(file.name)
  assert.equal(saved.name, file.name)
  assert.ok(saved.content.equals(file.buffer))

  await consent
  await Promise.all([alice.search('cancels', ['cancelling', 'cancelled']), bob.search('送る', ['送っ', '送り'])])
  for (const [device, word] of [[alice, 'cancelled'], [bob, '見積書']]) {
    await (await device.see('.msg-hit', word)).click()
    await device.see('.msg-row.found', word)
  }
  await Promise.all([screenshot(alice, 'messaging-search'), screenshot(bob, 'messaging-search-ja')])

  const phone = await Device.open(browser, server, 'Bob Ito', new URL(bob.page.url()).pathname, { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' })
  await phone.signIn()
  await phone.shows(await bob.page.locator('.msg-main .msg-body').allTextContents())
  await phone.see('.msg-file', file.name)
  await screenshot(phone, 'messaging-history')
  assert.deepEqual([alice, bob, phone].flatMap((device) => device.errors), [])
})
