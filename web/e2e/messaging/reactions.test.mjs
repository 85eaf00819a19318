// A message with the reactions of 10 000 members, in the web client and the SDK.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { connectSdk } from './messaging.mjs'
import { needsTool } from '../lab/require.mjs'
import { callApi, inspectScreen, openDevice, readSpaceId } from './spaces.mjs'

/** Stores a reaction to the first text message for each of `count` accounts. Any member can encrypt them. */
async function storeReactions(server, device, count) {
  const { id, domain, version } = await callApi(device, 'GET', `/spaces/${readSpaceId(device)}`)
  const target = (await callApi(device, 'GET', `/spaces/${id}/messages`)).messages.find(({ content }) => content)
  const context = { purpose: 'reactions', resource: `kms://${domain}/resources/${id}`, key: target.content.key, message: `${target.sender}/${target.id}` }
  const senders = Array.from({ length: count }, (_, i) => `u_staff${i}@${domain}`)
  const all = await device.page.evaluate(([shared, accounts]) => Promise.all(accounts.map(async (sender) => (
    { sender, content: await window.sotto.account.remote('keyring').seal({ ...shared, sender }, { emoji: ['👍'] }) }))), [context, senders])
  const rows = all.slice(100).map(({ sender, content: { key, data } }, i) => (
    `('${id}', ${target.sequence}, '${sender}', ${version + 101 + i}, '${key}', x'${Buffer.from(data, 'base64').toString('hex')}')`))
  const last = version + count
  execFileSync('sqlite3', ['-bail', '-cmd', '.timeout 60000', join(server.data, 'core.db')], {
    input: `BEGIN IMMEDIATE; INSERT INTO msg_reaction VALUES ${rows.join(',')}; UPDATE msg_space SET version = ${last};
      UPDATE msg_message SET version = ${last}, reactions_version = ${last}, reactions = '${JSON.stringify(all.slice(0, 100))}' WHERE sequence = ${target.sequence}; COMMIT;`,
  })
}

test('10 000 members react to a message, and a change costs one small event', { timeout: 240_000, skip: needsTool('sqlite3') }, async (t) => {
  const server = new Server('[server]\nembedders = ["http://localhost:5180"]\n') // so that it serves the SDK
  const [browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  t.after(() => Promise.all([browser.close(), server.stop()]))
  const alice = await openDevice(browser, server, 'Alice Moreau')
  const bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice })
  await bob.page.goto('about:blank')
  await alice.createGroup('Company', ['Bob Ito'])
  await alice.send('We have shipped')
  await alice.row('We have shipped')
  await storeReactions(server, alice, 9998)

  // The history does not wait for the further reactions.
  let release
  const released = new Promise((resolve) => { release = resolve })
  await alice.page.route('**/reactions?after=0', async (route) => route.continue(await released))
  await alice.page.reload()
  await alice.see('.msg-chip', '👍 100+')
  const began = Date.now()
  release()
  const chip = await alice.see('.msg-chip[aria-pressed=false]', '👍 9998')
  t.diagnostic(`loaded in ${Date.now() - began} ms`)
  assert.match(await chip.getAttribute('title'), /and 9,?978 more$/)

  const frames = []
  const sdk = await connectSdk(browser, server, bob, (page) => page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => frames.push(payload.length))))
  assert.equal(await sdk.evaluate(async () => {
    window.client.on('message', (_, message) => { window.message = message })
    window.message = (await window.client.spaces[0].history()).messages.at(-1)
    return window.message.reactions.get('👍').length
  }), 9998)
  await until('the SDK is connected', () => sdk.evaluate(() => window.client.connected))
  const requests = { alice: [], sdk: [] }
  for (const [name, page] of Object.entries({ alice: alice.page, sdk })) {
    page.on('request', (request) => { if (/\/(reactions|changes)\?/.test(request.url())) requests[name].push(request.url()) })
  }
  await sdk.evaluate(() => window.client.spaces[0].react(window.message, '👍', '🎉'))
  await alice.see('.msg-chip[aria-pressed=false]', '👍 9999')
  assert.deepEqual(requests.alice, [])

  frames.length = requests.sdk.length = 0
  await (await alice.see('.msg-chip', '👍')).click()
  await alice.see('.msg-chip[aria-pressed=true]', '👍 10000')
  await until('the SDK reports the reaction', () => sdk.evaluate(() => window.message.reactions.get('👍').length === 10_000))
  t.diagnostic(`frames of ${frames.join(', ')} bytes`)
  assert.deepEqual([requests.sdk, frames.filter((length) => length > 1000)], [[], []])
  await inspectScreen(alice, 'reactions')

  // A new page knows the own reaction before it changes it.
  await alice.page.reload()
  await (await alice.see('.msg-chip', '🎉 1')).click()
  await alice.see('.msg-chip[aria-pressed=true]', '🎉 2')
  await (await alice.see('.msg-chip[aria-pressed=true]', '👍 10000')).click()
  await alice.see('.msg-chip[aria-pressed=false]', '👍 9999')

  await alice.page.context().setOffline(true)
  await sdk.evaluate(() => window.client.spaces[0].react(window.message))
  await alice.page.context().setOffline(false)
  await alice.see('.msg-chip', '👍 9998')
  await alice.see('.msg-chip[aria-pressed=true]', '🎉 1')
  assert.deepEqual(alice.errors, [])
})
