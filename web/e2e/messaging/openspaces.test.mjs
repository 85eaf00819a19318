// Open spaces: the KMS decides who joins, with no member online.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { callApi, inspectScreen, openDevice, phone, readSpaceId, runCtl } from './spaces.mjs'

const server = new Server()
const options = { timeout: 120_000 }
let browser
let alice // the moderator
let bob // Japanese, on a phone
let design // the ID of the open space
let budget // the ID of the private one

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  await alice.createGroup('Budget', [])
  budget = readSpaceId(alice)
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

async function browseSpaces() {
  await bob.page.goto(`${server.url}/messages`)
  await bob.click('new-conversation')
  await bob.click('browse-spaces', bob.page.locator('.menu'))
  await bob.page.locator('.msg-browse ul[aria-busy=false]').waitFor({ state: 'attached' })
  return bob.page.locator('.msg-browse bdi').allTextContents()
}

/** Calls the KMS about a space as Bob, and returns the result or the error code. */
const callKms = (method, space, ...rest) => bob.page.evaluate(async ([name, id, values]) => {
  const { account } = window.sotto
  return account.keys[name](`kms://${(await account.do.accountName()).split('@')[1]}/resources/${id}`, ...values).catch((e) => e.code)
}, [method, space, rest])

const toKmsTitle = ({ sender, content }) => ({ keyUri: content.key, sender, data: Buffer.from(content.data, 'base64').toString('base64url') })

test('a colleague finds an open space and reads its history while no member is online', options, async () => {
  await alice.click('new-conversation')
  await alice.click('new-group', alice.page.locator('.menu'))
  await alice.page.fill('#msg-title', 'Design 設計')
  await alice.page.check('#msg-open')
  await alice.page.check('#msg-moderated')
  await inspectScreen(alice, 'new')
  await alice.click('confirm')
  await alice.see('[data-access=open]', 'can join and read the history')
  design = readSpaceId(alice)
  await alice.send('The review is on Friday.')
  await alice.row('Friday')
  await alice.page.goto('about:blank')

  assert.deepEqual(await browseSpaces(), ['Design 設計'])
  await inspectScreen(bob, 'browse')
  assert.equal(await callKms('resourceKeys', design), 'forbidden')
  await bob.click('join-space')
  await bob.row('Friday')
  await bob.see('[data-access=open]', '公開スペース')
  await bob.send('参加しました')
  await inspectScreen(bob, 'joined')
  await alice.page.goto(`${server.url}/messages/${design}`)
  await alice.see('.msg-notice', 'Bob Ito joined')
  await alice.row('参加しました')
})

test('the KMS decrypts no message in place of a title', options, async () => {
  assert.equal(await callKms('readTitle', design, toKmsTitle(await callApi(alice, 'GET', `/spaces/${design}/messages/1`))), 'forbidden')
})

test('members see a moderator close and open the space', options, async () => {
  await alice.click('details')
  await alice.click('close-space')
  await bob.page.locator('[data-access=open]').waitFor({ state: 'detached' })
  await alice.click('open-space')
  await alice.see('dialog', 'all earlier messages')
  await alice.audit()
  await alice.click('confirm')
  await bob.see('[data-access=open]')
  await inspectScreen(alice, 'settings')
})

test('a member who has left joins again from a link', options, async () => {
  await bob.click('details')
  await bob.click('leave-space')
  await bob.click('confirm')
  await alice.see('.msg-notice', 'Bob Ito left')
  await bob.page.goto(`${server.url}/messages/${design}`)
  await bob.see('[data-dialog=join-space]', 'Design 設計')
  await bob.audit()
  await bob.click('join-space')
  await bob.row('Friday')
})

test('neither a removed member nor a listing at the appliance alone gets past the KMS', options, async () => {
  const { title, challenge } = await callApi(bob, 'GET', `/open-spaces/${design}`)
  const ticket = Buffer.from(await callKms('joinResource', design, toKmsTitle(title), challenge), 'base64url').toString('base64')
  await alice.click('member-menu', await alice.see('.msg-members li', 'Bob Ito'))
  await alice.click('remove')
  await alice.click('confirm')
  await alice.see('.msg-notice', 'removed Bob Ito')
  await callApi(alice, 'PUT', `/open-spaces/${budget}`)

  assert.deepEqual(await browseSpaces(), [])
  assert.equal((await callApi(bob, 'POST', `/open-spaces/${design}/members`, { challenge, ticket })).code, 'stale_epoch')
  for (const id of [design, budget]) {
    const listing = await callApi(bob, 'GET', `/open-spaces/${id}`)
    assert.equal(await callKms('joinResource', id, toKmsTitle(listing.title), listing.challenge), 'forbidden')
    assert.equal((await callApi(bob, 'POST', `/open-spaces/${id}/members`, { challenge: listing.challenge, ticket })).code, 'forbidden')
  }
})

test('a joiner cannot remove the moderator, and succeeds one who leaves', options, async () => {
  await alice.createGroup('Lunch', [])
  const lunch = readSpaceId(alice)
  for (const action of ['details', 'open-space', 'confirm']) await alice.click(action)
  await alice.see('[data-access=open]')
  assert.deepEqual(await browseSpaces(), ['Lunch'])
  await bob.click('join-space')
  await bob.see('[data-access=open]')
  await bob.click('details')
  await bob.click('member-menu', await bob.see('.msg-members li', 'Alice Moreau'))
  await bob.see('[data-action=direct]')
  assert.equal(await bob.page.locator('[data-action=remove]').count(), 0)
  await bob.page.keyboard.press('Escape')
  assert.equal((await callApi(bob, 'PATCH', `/spaces/${lunch}/members`, { remove: [await alice.account('accountName')] })).code, 'forbidden')
  await alice.click('leave-space')
  await alice.click('confirm')
  await bob.click('close-space')
  await until('the space is private', async () => (await callApi(alice, 'GET', `/open-spaces/${lunch}`)).code === 'not_found')
})

test('a contact rule hides an open space and refuses the join', options, async () => {
  await alice.openSpace('Budget')
  await alice.click('details')
  await alice.click('open-space')
  await alice.click('confirm')
  await alice.see('[data-access=open]')
  assert.deepEqual(await browseSpaces(), ['Budget'])
  const { title, challenge } = await callApi(bob, 'GET', `/open-spaces/${budget}`)
  await runCtl(server, 'messaging', 'rules', 'add', 'deny', `account:${alice.email}`, `account:${bob.email}`)
  await bob.click('join-space')
  await bob.see('dialog', 'このスペースには参加できません')
  assert.equal(await callKms('resource', budget), 'forbidden')
  assert.deepEqual(await callApi(bob, 'GET', '/open-spaces'), { spaces: [] })
  assert.equal(await callKms('joinResource', budget, { ...toKmsTitle(title), data: 'A'.repeat(208) }, challenge), 'forbidden')

  // A listing from before the rule satisfies only the KMS.
  const ticket = Buffer.from(await callKms('joinResource', budget, toKmsTitle(title), challenge), 'base64url').toString('base64')
  assert.equal((await callApi(bob, 'POST', `/open-spaces/${budget}/members`, { challenge, ticket })).code, 'not_found')
})

test('the directory lists the best match first', options, async () => {
  for (const title of ['Support', 'Billing support']) {
    await bob.page.goto(`${server.url}/messages`)
    await bob.click('new-conversation')
    await bob.click('new-group', bob.page.locator('.menu'))
    await bob.page.fill('#msg-title', title)
    await bob.page.check('#msg-open')
    await bob.click('confirm')
    await bob.see('[data-access=open]')
  }
  assert.deepEqual(await browseSpaces(), ['Billing support', 'Support'])
  await bob.page.fill('.msg-browse input', 'support')
  await until('the whole title comes first', async () => (await bob.page.locator('.msg-browse bdi').allTextContents()).join() === 'Support,Billing support')
})
