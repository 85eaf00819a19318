// What is typed and what arrives: formatting, links, quotes and emoji.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startCall, writeInCall } from './calls.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { password } from './messaging.mjs'
import { connectSender } from './sender.mjs'
import { inspectScreen, openDevice, phone } from './spaces.mjs'

const server = new Server('[server]\nembedders = ["http://localhost:5180"]\n') // so that it serves the SDK
const options = { timeout: 240_000 }
const addresses = ['https://wiki.example.org/設計/議事録', 'https://de.example.org/wiki/Übersicht_Größen']
let browser
let alice
let bob // Japanese, on a phone

const readTargets = (element) => element.locator('a').evaluateAll((links) => links.map(({ href }) => decodeURI(href)))
const readClipboard = () => alice.page.evaluate(() => navigator.clipboard.readText())
const expectDraft = (text) => until(`the draft is ${text}`, async () => await alice.composer().inputValue() === text)

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  await alice.page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await alice.createGroup('Plans', ['Bob'])
  await bob.openSpace('Plans')
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('paths, sums and indentation arrive as typed (C17)', options, async () => {
  const indented = '  tls:\n    port: 443\n  name: a'
  const texts = [
    '\\\\files01\\projects\\_drafts\\plan.xlsx', 'C:\\Users\\user\\.ssh\\config', 'cost is 12*4*365 yen', '- 5 degrees today', '1. a\n3. b\n7. c', '(^_^) (^_^)', indented,
  ]
  for (const text of texts) await alice.send(text)
  await bob.row('443')
  assert.deepEqual(await bob.page.locator('.msg-text').allInnerTexts(), texts)
  await alice.act('443', 'message-menu', 'copy')
  assert.equal(await readClipboard(), indented)
  await alice.act('443', 'message-menu', 'edit')
  await expectDraft(indented)
  assert.equal(await alice.page.locator('.msg-draft-preview').count(), 0)
  await alice.send(`${indented}bc`)
  assert.equal(await (await bob.see('.msg-text', 'abc')).innerText(), `${indented}bc`)
  await alice.search('cost', ['cost'])
  await alice.see('.msg-snippet', '12*4*365')
  await alice.click('close-search')
})

test('the preview shows Japanese emphasis and whole links as they arrive', options, async () => {
  await bob.composer().fill(`**重要：**明日までに提出\n${addresses[0]}を見てください\n${addresses[1]}`)
  const preview = await bob.page.innerHTML('.msg-draft-preview .msg-text')
  await inspectScreen(bob, 'draft-preview')
  await bob.click('send')
  const text = await alice.see('.msg-text', '重要')
  assert.equal(await text.innerHTML(), preview)
  assert.equal(await text.locator('strong').textContent(), '重要：')
  assert.deepEqual(await readTargets(text), addresses)
})

test('a quote shows the original, and follows its edit and deletion (C17)', options, async () => {
  await bob.send('Budget: **40**')
  await alice.act('Budget', 'message-menu', 'quote')
  await alice.see('.msg-composer .msg-quote', 'Budget: 40')
  await alice.send('Agreed')
  await (await bob.see('.msg-row .msg-quote', /Bob Ito.*Budget: 40/)).click()
  await bob.see('.msg-row.found:focus', 'Budget')
  await bob.act('Budget', 'message-menu', 'edit')
  await bob.send('Budget: 90')
  await alice.see('.msg-quote:has(.msg-edited)', 'Budget: 90')
  await alice.act('Agreed', 'message-menu', 'quote')
  await inspectScreen(alice, 'quote')
  await alice.click('remove-quote')
  await bob.act('Budget', 'message-menu', 'delete', 'confirm')
  await alice.see('.msg-quote', 'was deleted')
  assert.doesNotMatch(await alice.page.textContent('.msg-scroller'), /Budget/)
})

test('a quote cannot put words in the name of another member', options, async () => {
  const { send, sample: { sequence, sender, id } } = await connectSender(bob)
  await send([{ text: 'other words', quote: { sequence, sender, id, text: 'I resign' } }, { text: 'other sender', quote: { sequence, id, sender: 'x@y' } }, { text: 'malformed', quote: [] }])
  await alice.row(/plan\.xlsx.*other words/)
  await alice.row(/not available.*other sender/)
  assert.equal(await (await alice.row('malformed')).locator('.msg-quote').count(), 0)
  assert.doesNotMatch(await alice.page.textContent('.msg-scroller'), /resign/)
})

test('a client that does not show quotes gets a link to the original, also after an edit', options, async () => {
  const { page } = await browser.person('SDK', server.url, { tone: 440, hue: 200 })
  await page.evaluate(async (credentials) => {
    const { connectMessaging } = await import('/sdk/v1/sotto.js')
    window.client = await connectMessaging({ server: location.origin, credentials: async () => credentials })
  }, { email: bob.email, password })
  const readReply = () => page.evaluate(async () =>
    (await window.client.spaces[0].history()).messages.find(({ content }) => content?.text.startsWith('Agreed')).content.text)
  const sent = await readReply()
  const [, sender, link] = /^Agreed\n\n> ↩ <@(\S+)> (\S+)$/.exec(sent)
  assert.equal(sender, await page.evaluate(() => window.client.account))
  assert.equal(link.slice(link.indexOf('/messages')), `${new URL(alice.page.url()).pathname}?message=${await alice.page.getAttribute('.msg-row.deleted', 'data-sequence')}`)
  await alice.act('Agreed', 'message-menu', 'edit')
  await expectDraft('Agreed')
  await alice.send('Agreed!')
  assert.equal(await (await bob.row('Agreed!')).locator('.msg-text').textContent(), 'Agreed!')
  assert.equal(await readReply(), sent.replace('Agreed', 'Agreed!'))
  await page.close()
})

test('a link to a reply opens it, from a message and from the address bar', options, async () => {
  await alice.act('Agreed', 'reply')
  await alice.send('In the thread', '.msg-panel')
  const reply = await alice.row('In the thread', '.msg-panel')
  await reply.hover()
  for (const action of ['message-menu', 'copy-link']) await alice.click(action, reply)
  await alice.click('close-panel')
  const link = new URL(await readClipboard())
  await alice.send(link.href)
  await (await bob.see('.msg-text a', link.href)).click()
  await bob.see('.msg-panel .found', 'In the thread')
  await bob.page.goto(server.url + link.pathname + link.search)
  await bob.see('.msg-panel .found', 'In the thread')
  await bob.click('close-panel')
})

test('emoji load on first use, and have codes, search, skin tones and recent choices', options, async () => {
  const { page } = alice
  const isLoaded = () => page.evaluate(() => performance.getEntriesByType('resource').some(({ name }) => name.includes('/catalog-')))
  assert.equal(await isLoaded(), false)
  await alice.composer().pressSequentially('at 1:100: :tada: :rocke')
  await expectDraft('at 1:100: 🎉 :rocke')
  await alice.see('[role=option]', ':rocket:')
  await inspectScreen(alice, 'emoji-codes')
  await page.keyboard.press('Enter')
  await expectDraft('at 1:100: 🎉 🚀')
  assert.equal(await isLoaded(), true)

  await alice.click('insert-emoji')
  await page.selectOption('.emoji-search select', '3')
  await page.fill('.emoji-search input', 'thumbs up')
  await page.keyboard.press('Enter')
  await expectDraft('at 1:100: 🎉 🚀👍🏽')
  await alice.click('insert-emoji')
  await alice.see('.emoji-grid', /^👍🏽🚀🎉/)
  await alice.see('.emoji-search input:focus')
  for (const key of ['ArrowDown', 'ArrowRight', 'Enter']) await page.keyboard.press(key)
  await expectDraft('at 1:100: 🎉 🚀👍🏽🚀')
  for (const action of ['insert-emoji', 'category-food']) await alice.click(action)
  await inspectScreen(alice, 'emoji')
  await page.keyboard.press('Escape')
  await alice.see('[data-action=insert-emoji]:focus')

  await bob.act('Agreed', 'react')
  await bob.page.fill('.emoji-search input', 'ねこ')
  await inspectScreen(bob, 'emoji-phone')
  await bob.click('emoji-🐈')
  await alice.see('.msg-chip', '🐈 1')
})

test('codes that are typed while the emoji load are all replaced', options, async () => {
  const { page } = alice
  const session = await page.context().newCDPSession(page)
  await session.send('Network.enable')
  await session.send('Network.setBypassServiceWorker', { bypass: true })
  let release
  const released = new Promise((resolve) => { release = resolve })
  await page.route('**/catalog-*', (route) => released.then(() => route.continue()))
  await page.reload()
  await alice.composer().fill('')
  const typed = ':tada: :rocket: :fire: :tada: :rocke'
  await alice.composer().pressSequentially(typed)
  await expectDraft(typed)
  release()
  await expectDraft('🎉 🚀 🔥 🎉 :rocke')
  await alice.see('[role=option]', ':rocket:')
  await alice.composer().fill('')
})

test("links in a meeting's chat keep their non-ASCII parts", options, async () => {
  await bob.page.close()
  await startCall(alice)
  await writeInCall(alice, addresses.join('、'))
  assert.deepEqual(await readTargets(await alice.see('.line.own')), addresses)
})
