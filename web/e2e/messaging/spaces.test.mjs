// Favorites, pins, profile photos, and what a space and the search say about the search service.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { needsTool } from '../lab/require.mjs'
import { callApi, inspectScreen, openDevice, phone, runCtl } from './spaces.mjs'

const server = new Server()
const options = { timeout: 120_000 }
const run = async (...command) => (await promisify(execFile)(command[0], command.slice(1))).stdout
const runSotto = (...args) => run(server.binary, ...args, '-config', server.config, '-data', server.data)
const runSql = (text) => run('sqlite3', '-cmd', '.timeout 30000', join(server.data, 'core.db'), text)
let browser
let alice
let bob // Japanese, on a phone

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  await alice.createGroup('Logistics', ['Bob Ito'])
  for (const text of ['The crates ship on Monday.', 'The gate code is 4711.']) {
    await alice.send(text)
    await alice.row(text)
  }
  await alice.createGroup('Lunch', ['Bob Ito'])
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a favorite comes first on all devices of its user', options, async () => {
  await alice.openSpace('Logistics')
  await alice.click('favorite')
  await alice.see('.msg-favorites', 'Logistics')
  assert.deepEqual(await alice.page.locator('.msg-space .msg-name').allTextContents(), ['Logistics', 'Lunch'])
  await alice.page.keyboard.press('Alt+ArrowDown')
  await alice.see('.msg-who h2', 'Lunch')

  const second = await Device.open(browser, server, alice.name, '/messages')
  await second.signIn()
  await second.see('.msg-favorites', 'Logistics')
  await alice.click('favorite')
  await second.see('.msg-favorites', 'Lunch')
  await second.openSpace('Lunch')
  await second.click('favorite')
  await alice.see('[data-action=favorite][aria-pressed=false]')
  await second.page.close()
  assert.equal(await bob.page.locator('.msg-favorites').count(), 0)
})

test('pinned messages are marked and listed for all members, until they are unpinned or deleted', options, async () => {
  await alice.openSpace('Logistics')
  await bob.openSpace('Logistics')
  await alice.act('gate code', 'message-menu', 'pin')
  await bob.see('.msg-row:has(.msg-pinned)', 'gate code')
  await alice.act('crates', 'message-menu', 'pin')
  await (await bob.see('[data-action=pins]', '2')).click()
  await bob.see('.msg-pins', 'crates')
  assert.deepEqual(await bob.page.locator('.msg-pins .msg-snippet').allTextContents(), ['The crates ship on Monday.', 'The gate code is 4711.'])
  await inspectScreen(bob, 'pins')
  await inspectScreen(alice, 'pinned')
  await bob.click('unpin', bob.page.locator('.msg-pins'))
  await alice.see('[data-action=pins]', '1')
  await (await bob.see('.msg-pins a', 'gate code')).click()
  await bob.see('.msg-row.found', 'gate code')
  await alice.act('gate code', 'message-menu', 'delete', 'confirm')
  await bob.page.locator('[data-action=pins]').waitFor({ state: 'detached' })
})

/** Returns a JPEG that is stored with red left of blue, and that its Exif orientation turns so that red is on top. */
async function makeCameraImage() {
  const plain = Buffer.from(await alice.page.evaluate(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 1200, height: 800 })
    for (const [i, fillStyle] of ['red', 'blue'].entries()) Object.assign(canvas.getContext('2d'), { fillStyle }).fillRect(600 * i, 0, 600, 800)
    return canvas.toDataURL('image/jpeg').split(',')[1]
  }), 'base64')
  const exif = Buffer.from('ffe10022' + '457869660000' + '4d4d002a00000008' + '0001' + '011200030000000100060000' + '00000000', 'hex')
  return Buffer.concat([plain.subarray(0, 2), exif, plain.subarray(2)])
}

// Row DV10.
test('a profile photo is optional, upright and without metadata, and can be removed', options, async () => {
  const choosePhoto = async (buffer) => {
    const [chooser] = await Promise.all([alice.page.waitForEvent('filechooser'), alice.click('choose-photo')])
    await chooser.setFiles({ name: 'me.jpg', mimeType: 'image/jpeg', buffer })
  }
  await bob.see('.msg-row span.avatar', 'AM')
  await alice.click('account-menu')
  await alice.click('account')
  await choosePhoto(Buffer.from('not an image'))
  await alice.see('.card', 'This file cannot be used')
  await choosePhoto(await makeCameraImage())
  await alice.see('.shell-avatar img')
  await inspectScreen(alice, 'photo')

  await bob.page.reload()
  const { src, ...shown } = await (await bob.see('.msg-row img.avatar')).evaluate(async (image) => {
    await image.decode()
    const context = new OffscreenCanvas(192, 192).getContext('2d')
    context.drawImage(image, 0, 0)
    return { src: image.src, size: [image.naturalWidth, image.naturalHeight], redAtTopRight: context.getImageData(180, 10, 1, 1).data[0] > 200 }
  })
  assert.deepEqual(shown, { size: [192, 192], redAtTopRight: true })
  assert.ok(!Buffer.from(src.split(',')[1], 'base64').includes('Exif'))

  const [id] = (await alice.account('accountName')).split('@')
  const lookUpPhoto = () => callApi(bob, 'GET', `/photos?ids=${id}`)
  await alice.click('remove-photo')
  await alice.see('.mine-head span.avatar', 'AM')
  assert.deepEqual((await lookUpPhoto()).versions, {})
  await choosePhoto(await makeCameraImage())
  await alice.see('.mine-head img')
  await runCtl(server, 'users', 'remove-photo', alice.email)
  assert.deepEqual((await lookUpPhoto()).versions, {})
})

test('search starts at once and says while its results are incomplete, and a space names the service', { ...options, skip: needsTool('sqlite3') }, async () => {
  await alice.page.goto(`${server.url}/messages`)
  await alice.search('unheard', [])
  await alice.see('.msg-search', 'No matches among the loaded messages')
  assert.equal(await bob.page.locator('[data-access]').count(), 0)

  await runSql("CREATE TRIGGER stall BEFORE INSERT ON msg_index_block BEGIN SELECT RAISE(ABORT, 'stalled'); END")
  for (const officer of ['olga', 'otto']) {
    const file = join(server.data, `${officer}.officer`)
    writeFileSync(file, await runSotto('kms', 'officers', 'add', officer), { mode: 0o600 })
    await runSotto('content', 'enable', 'search', '-officer-file', file)
  }
  await until('the service runs before any client asks for it', async () => (await runSotto('content', 'status')).includes('search: running'))
  await until('the appliance reaches it', async () => (await callApi(alice, 'GET', '/services')).services?.includes('search'))
  await alice.search('crate', [])
  await alice.see('.msg-search-note', 'still being indexed')
  await alice.see('.msg-search', 'No matches so far')
  await runSql('DROP TRIGGER stall')
  await (await alice.see('.msg-hit mark', 'crates')).click()
  await alice.page.locator('.msg-search-note:empty').waitFor({ state: 'attached' })

  await alice.see('[data-access=services]', 'can read this conversation: search')
  await bob.send('了解です')
  await bob.see('[data-access=services]', '検索')
  await inspectScreen(bob, 'service')
  await runSotto('kms', 'consent', 'index', 'off')
  await alice.send('Search is off.')
  await alice.page.locator('[data-access=services]').waitFor({ state: 'detached' })
})
