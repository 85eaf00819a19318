// Messaging through the page, with three browser profiles.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, test } from 'node:test'
import { chromium, Server } from './lab.mjs'
import { Device } from './messaging.mjs'

const server = new Server()
let browser

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()])
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

// Rows A9, F6, FI3 and C17.
test('two browsers converse, also offline, share a file, and a third device shows the history', { timeout: 240_000 }, async () => {
  const [alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name)))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('a[href="/messages"]')))

  await alice.createGroup('企画', ['Bob'])
  await alice.send('**Hello** <img src=x>')
  await bob.see('.msg-space .msg-badge', '1')
  await bob.openSpace('企画')
  assert.equal(await (await bob.row('Hello')).locator('.msg-text').innerHTML(), '<p><strong>Hello</strong> &lt;img src=x&gt;</p>')

  await bob.page.context().setOffline(true)
  for (const text of ['一つ目', '二つ目']) await bob.send(text)
  await bob.see('.msg-row.pending', '二つ目')
  await bob.page.context().setOffline(false)
  const history = ['Hello <img src=x>', '一つ目', '二つ目']
  await alice.shows(history)

  const phone = await Device.open(browser, server, 'Bob Ito', new URL(bob.page.url()).pathname, { viewport: { width: 390, height: 844 } })
  await phone.signIn()
  await phone.shows(history)

  const file = { name: '議事録 & notes.html', mimeType: 'text/html', buffer: randomBytes((4 << 20) + 1) }
  await alice.attach(file)
  await alice.sendFiles(1)
  const saved = await bob.download(file.name)
  assert.equal(saved.name, file.name)
  assert.ok(saved.content.equals(file.buffer))
  assert.deepEqual([alice, bob, phone].flatMap((device) => device.errors), [])
})
