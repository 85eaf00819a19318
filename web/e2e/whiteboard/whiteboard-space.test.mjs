// A whiteboard in a space, from the console's switch to eDiscovery. The tests share one space.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { until } from '../lab/index.ts'
import { checkScreen, press } from '../core/meetings/meetingui.mjs'
import { Device, enableService } from '../messaging/messaging.mjs'
import { contentsOf, search } from '../lab/secrets.mjs'
import { callApi, openDevice, phone, readSpaceId } from '../messaging/spaces.mjs'
import { addImage, addText, createBoard, createNetwork, expectSameDrawing, switchWhiteboards, useTool, waitUntilSaved, waitUntilStored } from './whiteboard.mjs'

const options = { timeout: 180_000 }
const secret = 'The merger closes on Friday'
const network = createNetwork()
let lab, alice, bob, chie, space, board

before(async () => {
  lab = await ConsoleLab.start()
  alice = await Device.open(lab.browser, lab.server, administrator.name, '/messages')
  await alice.signIn()
  await alice.see('.msg-sidebar')
}, options)

after(() => lab?.stop())

test('without a stored switch, whiteboards are off until an administrator turns them on', options, async () => {
  await switchWhiteboards(lab.server, 'inherit')
  await until('the node knows', async () => (await callApi(alice, 'GET', '/spaces/any/whiteboards/1')).code === 'feature_disabled')
  await assert.rejects(lab.run('ctl', 'features', 'set', '--user', alice.email, 'whiteboard=on'), /only for a whole organization/)
  const ui = await lab.signIn()
  await ui.open('policies', 'features')
  assert.equal(await ui.page.inputValue('[name=whiteboard]'), 'off')
  await ui.fill({ whiteboard: 'on' })
  await ui.press('submit')
  await until('the node knows', async () => (await callApi(alice, 'GET', '/spaces')).whiteboards)
  await ui.page.close()
})

test('three members draw at once, one of them offline, and the appliance stores only ciphertext (FI5, K14)', options, async () => {
  bob = await openDevice(lab.browser, lab.server, 'Bob Ito', { inviter: alice, ...phone })
  chie = await openDevice(lab.browser, lab.server, 'Chie Sato', { inviter: alice, prepare: network.prepare })
  await alice.page.reload()
  await alice.createGroup('Design review', ['Bob', 'Chie'])
  await createBoard(alice, 'Roadmap')
  space = await callApi(alice, 'GET', `/spaces/${readSpaceId(alice)}`)
  board = `/spaces/${space.id}/whiteboards/${space.sequence}`
  for (const member of [bob, chie]) {
    await member.openSpace('Design review')
    await member.row('Roadmap')
    if (member === bob) await checkScreen(bob, 'board-card')
    await press(member, 'open-board')
    await waitUntilSaved(member)
  }
  await network.setOffline(true)
  await Promise.all([addText(alice, 'note', [0, -120], secret), useTool(bob, 'ellipse', [-80, 40], [80, 120]), useTool(chie, 'arrow', [0, -30], [0, 30])])
  await expectSameDrawing([alice, bob], 'note ellipse')
  await chie.see('.wb-problem', 'Reconnecting')
  await press(chie, 'board-close')
  await network.setOffline(false)
  await expectSameDrawing([alice, bob], 'note ellipse arrow')
  await chie.page.reload()
  await press(chie, 'open-board')
  await expectSameDrawing([alice, bob, chie], 'note ellipse arrow')
  await useTool(chie, 'hand', [150, 0])
  await alice.see('.wb-cursor', 'Chie Sato')
  await checkScreen(alice, 'board-space')

  assert.equal((await callApi(bob, 'GET', `/spaces/${space.id}`)).version, space.version, 'drawing leaves nothing unread')
  const { entries } = await callApi(bob, 'GET', board)
  assert.equal(entries.length, 3, 'each element has one entry')
  const needles = { ciphertext: [Buffer.from(entries[0].content.data, 'base64').subarray(0, 24)], text: [0, 1, 2].map((offset) => Buffer.from(secret.slice(offset))) }
  assert.deepEqual(search(contentsOf(lab.server, [lab.server.child.pid]), needles), ['ciphertext'])
})

test('on a phone in landscape, the whiteboard covers the list of spaces', options, async () => {
  const [portrait, landscape] = [bob.page.viewportSize(), { width: 780, height: 340 }]
  await bob.page.setViewportSize(landscape)
  assert.deepEqual(await bob.page.locator('.wb').boundingBox(), await bob.page.locator('.msg-columns').boundingBox())
  await checkScreen(bob, 'board-landscape')
  await bob.page.setViewportSize(portrait)
})

test('an unsent change survives a reload, and is sent without opening the whiteboard', options, async () => {
  await network.setOffline(true)
  await useTool(chie, 'line', [200, 0], [250, 0])
  await waitUntilStored(chie, 1, 'sotto', 'board/')
  const url = chie.page.url()
  await chie.page.goto('about:blank')
  await network.setOffline(false)
  await chie.page.goto(url)
  await expectSameDrawing([alice, bob], 'note ellipse arrow line')
  await waitUntilStored(chie, 0, 'sotto', 'board/')
  await useTool(alice, 'eraser', [225, -200], [225, 200])
  await expectSameDrawing([alice, bob], 'note ellipse arrow')
})

test('images follow the upload and download policy', options, async () => {
  await addImage(alice)
  await bob.see('.wb-elements image')
  assert.equal((await callApi(bob, 'GET', `${board}?noDownloads=true`)).noDownloads, true)
  await lab.run('ctl', 'messaging', 'settings', 'set', 'uploads', 'allow=false')
  await addImage(alice)
  await alice.see('.wb-problem', 'An image was not saved')
  await lab.run('ctl', 'messaging', 'settings', 'set', 'downloads', 'allow=false')
  await press(chie, 'open-board')
  await chie.see('.wb-problem', 'hides images')
  assert.equal(await chie.page.locator('.wb-elements image, [data-action=board-image], [data-action=board-export]').count(), 0)
  await press(alice, 'board-undo', 'board-undo')
  await waitUntilSaved(alice)
  await expectSameDrawing([alice, bob, chie], 'note ellipse arrow')
})

test('with a DLP provider, whiteboards are read-only until an administrator exempts them', options, async () => {
  await lab.run('content', 'dlp', 'set', 'acme', `${lab.server.url}/unused`)
  await enableService(lab.server, 'dlp', alice)
  await until('the provider has subscribed', async () => (await callApi(alice, 'GET', board)).needsInspection)
  const entries = (await callApi(alice, 'GET', board)).entries.slice(-1)
  assert.equal((await callApi(alice, 'POST', board, { epoch: space.epoch, entries })).code, 'forbidden')
  await press(chie, 'board-close', 'open-board')
  await chie.see('.wb-problem', 'until an administrator exempts them')
  const ui = await lab.signIn()
  await ui.open('messaging-policy', 'whiteboards')
  await ui.page.check('[name=uninspected]')
  await checkScreen(ui, 'board-exemption')
  await ui.press('submit')
  await until('whiteboards are exempt', async () => !(await callApi(alice, 'GET', board)).needsInspection)
  await ui.page.close()
})

test('after a member leaves, strokes have a new key', options, async () => {
  await press(chie, 'details', 'leave-space', 'confirm')
  await until('Chie has no access', async () => (await callApi(chie, 'GET', board)).code === 'not_found')
  await useTool(alice, 'pen', [120, 0], [140, 30], [170, -20])
  await expectSameDrawing([alice, bob], 'note ellipse arrow pen')
  const { entries } = await callApi(bob, 'GET', board)
  assert.notEqual(entries.at(-1).content.key, entries[0].content.key)
  await chie.page.close()
})

test('the switch stops the drawing, and eDiscovery finds the text and saves the drawing (FI5)', options, async () => {
  await switchWhiteboards(lab.server, 'off')
  await until('the node knows', async () => (await callApi(alice, 'GET', board)).code === 'feature_disabled')
  await useTool(alice, '', [0, 0], [50, 50])
  await alice.see('.wb-problem', 'turned off')

  await enableService(lab.server, 'ediscovery', alice)
  const officer = await lab.signIn(await lab.addUser('Olivia Park', ['compliance']))
  await officer.open('ediscovery')
  await officer.fill({ text: 'merger' })
  await officer.press('submit')
  await officer.row(`@Alice Moreau: ${secret}`)
  await checkScreen(officer, 'board-discovery')
  const [download] = await Promise.all([officer.page.waitForEvent('download'), officer.press('save-whiteboard')])
  const svg = readFileSync(await download.path(), 'utf8')
  assert.ok(svg.includes('<ellipse') && svg.includes('merger'), svg)
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
