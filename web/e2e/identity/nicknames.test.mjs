// Encrypted nicknames of devices (row K14).
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { Device, password } from '../messaging/messaging.mjs'
import { inspectScreen, phone as small } from '../messaging/spaces.mjs'

const server = new Server()
const options = { timeout: 180_000 }
const nicknames = ['Zorblat <b>laptop</b>', '仕事用の携帯'.repeat(10)]
let browser

before(async () => { [browser] = await Promise.all([chromium(), server.start()]) }, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

async function renameDevice(device, row, nickname) {
  await device.click('rename-device', device.page.locator('.devices li').nth(row))
  await device.page.fill('dialog input', nickname)
  await inspectScreen(device, 'nickname-dialog')
  await device.page.keyboard.press('Enter')
  await device.page.locator('dialog').waitFor({ state: 'detached' })
}

const expectNames = ({ page }, names) => until('the names of the devices', async () => String(await page.locator('.device-name').allTextContents()) === String(names))

test('a device nickname appears on all devices of its user, and in no database (K14)', options, async () => {
  const [laptop, phone, bob] = await Promise.all([['Alice Moreau'], ['Alice Moreau', small], ['Bob Ito']].map(([name, more]) => Device.open(browser, server, name, '/', more)))
  await laptop.claim(server)
  await bob.signUp(await laptop.invite(bob.email))
  await phone.account('signIn', phone.email, password)
  await laptop.page.goto(`${server.url}/account`)
  await laptop.see('.device-name')
  const builtIn = await laptop.page.locator('.device-name').allTextContents()
  for (const [row, nickname] of nicknames.entries()) await renameDevice(laptop, row, nickname)
  await expectNames(laptop, nicknames)
  await phone.page.goto(`${server.url}/account`)
  await expectNames(phone, nicknames.toReversed())
  await phone.page.locator('.devices').first().scrollIntoViewIfNeeded()
  await inspectScreen(phone, 'nicknames-phone')

  const [[id, stored], [, other]] = Object.entries((await laptop.account('callIdentity', 'GET', '/v1/me/device-nicknames')).nicknames)
  assert.equal(stored.data.length, other.data.length)
  const files = readdirSync(server.data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const disk = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))))
  assert.ok(disk.includes(Buffer.from(stored.data, 'base64')), 'the scan covers the database')
  for (const text of ['Zorblat', '仕事用']) assert.ok(!disk.includes(text), `${text} is on the disk`)

  const path = `/v1/devices/${id}/nickname`
  assert.deepEqual((await bob.account('callIdentity', 'GET', '/v1/me/device-nicknames')).nicknames, {})
  await assert.rejects(bob.account('callIdentity', 'PUT', path, stored))
  assert.equal(await bob.page.evaluate((uri) => window.sotto.account.keys.key(uri).catch(({ code }) => code), stored.key), 'forbidden')
  await assert.rejects(laptop.account('callIdentity', 'PUT', path, { ...stored, data: 'A'.repeat(1000) }))

  await laptop.account('callIdentity', 'PUT', path, { ...stored, key: other.key })
  await laptop.page.reload()
  await laptop.see('.devices', 'cannot be decrypted')
  for (const row of [0, 1]) await renameDevice(phone, row, '')
  await expectNames(phone, builtIn.toReversed())
  assert.deepEqual([...laptop.errors, ...phone.errors], [])
})
