// Search, the export and the sign-out with unsent messages, in the page and in the SDK.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, root, Server, until } from '../lab/index.ts'
import { Device, enableService, password } from './messaging.mjs'

const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n[messaging]\nwrites_per_second = 200\n`)
const timeout = 120_000
const fillers = 200
let browser
let alice
let bob // Japanese, on a phone
let sdk // Bob's account on another site

const screenshot = ({ page }, name) => page.screenshot({ path: join(root, `web/e2e/out/${name}.png`), animations: 'disabled' })
const isInView = (locator) => locator.evaluate((e) => e.getBoundingClientRect().top >= 0 && e.getBoundingClientRect().bottom <= innerHeight)

before(async () => {
  mkdirSync(join(root, 'web/e2e/out'), { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau')
  bob = await Device.open(browser, server, 'Bob Ito', '/', { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' })
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  sdk = (await Device.open(browser, { url: siteOrigin }, 'SDK')).page
  await sdk.evaluate(async ({ server, email, password, fillers }) => {
    window.sdk = await import(`${server}/sdk/v1/sotto.js`)
    const client = window.client = await window.sdk.connectMessaging({ server, credentials: async () => ({ email, password }) })
    const [{ account }] = await client.directory.find('alice')
    const space = await client.createGroup({ title: 'Logistics', members: [account] })
    const send = (to, draft) => new Promise((resolve) => {
      client.on('message', (_, message) => message.content?.text === draft.text && resolve(message))
      void client.send(to, draft)
    })
    const first = await send(space, { text: 'We **shipped** the crates.' })
    await send(space, { text: 'ｻｰﾊﾞｰを再起動しました', thread: first.sequence, files: [await space.files.upload(new File(['a,b\n'], 'invoice..請求 1.csv', { type: 'text/csv' })).finish()] })
    await space.react(first, '👍')
    await space.delete(await send(space, { text: 'a mistake' }))
    for (let i = 1; i <= fillers; i++) await send(space, { text: `filler ${i}` })
    await send(await client.openDirect(account), { text: 'Shipping starts on Monday.' })
  }, { server: server.url, email: bob.email, password, fillers })
  await Promise.all([alice, bob].map(({ page }) => page.click('a[href="/messages"]')))
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('without consent, the page searches what it has loaded and says so', { timeout }, async () => {
  await alice.openSpace('Bob Ito')
  await alice.row('Monday')
  await alice.page.fill('#msg-search', 'ship')
  await alice.click('find-messages')
  assert.deepEqual(await alice.readMarks(), ['Shipping'])
  await alice.see('.msg-search-note', 'Only the messages loaded on this page')
  await screenshot(alice, 'search-loaded')
  await alice.audit()
})

test('filters and pages select the results', { timeout }, async () => {
  await enableService(server, 'search', alice)
  await alice.send('It ships today.')
  await alice.search('ship', ['ships', 'Shipping', 'shipped'])
  await alice.page.locator('.msg-search-note:empty').waitFor({ state: 'attached' }) // the index is complete
  await alice.page.selectOption('#msg-search-sender', { label: 'Bob Ito' })
  assert.deepEqual(await alice.readMarks(), ['Shipping', 'shipped'])
  await alice.page.selectOption('#msg-search-space', { label: 'Logistics' })
  assert.deepEqual(await alice.readMarks(), ['shipped'])
  await alice.page.fill('#msg-search-until', '2020-01-01')
  assert.deepEqual(await alice.readMarks(), [])
  await alice.page.fill('#msg-search-until', '')
  await alice.search('fillers', Array(20).fill('filler'))
  await alice.click('more-results')
  await alice.readMarks()
  assert.deepEqual(await alice.page.locator('.msg-snippet').allTextContents(), Array.from({ length: 40 }, (_, i) => `filler ${fillers - i}`))
  await alice.audit()
})

test('a result opens far back in the history without loading all of it', { timeout }, async () => {
  await alice.search('filler 60', ['filler', '60'])
  await alice.page.click('.msg-hit')
  assert.ok(await isInView(await alice.see('.msg-row.found', 'filler 60')))
  assert.equal(await alice.page.locator('.msg-row', { hasText: 'filler 140' }).count(), 0)
  await screenshot(alice, 'search-old')
  const rendered = new Set()
  await until('scrolling down reaches the end', async () => {
    const texts = await alice.page.locator('.msg-scroller').evaluate((e) => {
      e.scrollTop = e.scrollHeight
      return [...e.querySelectorAll('.msg-body')].map(({ textContent }) => textContent)
    })
    for (const text of texts) rendered.add(text)
    return rendered.has(`filler ${fillers}`)
  })
  assert.deepEqual([...rendered].slice(-150), Array.from({ length: 150 }, (_, i) => `filler ${fillers - 149 + i}`))

  await alice.search('crate', ['crates'])
  await alice.page.click('.msg-hit')
  assert.ok(await isInView(await alice.see('.msg-row.found', 'crates')))
  await alice.send('Back to the present')
  await until('sending shows the end', async () => isInView(await alice.row('Back to the present')))
})

test('a result opens in its thread, on a phone', { timeout }, async () => {
  await screenshot(bob, 'search-sidebar-ja')
  await bob.search('サーバー 請求', ['ｻｰﾊﾞｰ', '請求'])
  await screenshot(bob, 'search-phone-ja')
  await bob.audit()
  await bob.page.click('.msg-hit')
  assert.ok(await isInView(await bob.see('.msg-panel .msg-row.found', '再起動')))
  await bob.click('close-panel')
  await until('the space shows the start of the thread', async () => isInView(await bob.see('.msg-main .msg-row.found', 'crates')))
  await bob.page.click('.msg-back')
  await bob.see('.msg-hit', '再起動')
  await bob.click('close-search')
})

test('the SDK searches, and its requests show no term', { timeout }, async () => {
  const bodies = []
  sdk.on('request', (request) => request.url().endsWith('/services/search/requests') && bodies.push(request.postData()))
  const found = await sdk.evaluate(async () => {
    const { hits: [{ space, message, matches }], scope } = await window.client.search({ text: 'crate ships' })
    const refused = await window.client.search({ text: 'x'.repeat(1025) }).catch((e) => e.code)
    const now = Date.now
    Date.now = () => now() + 10 * 60_000 // the service refuses the channel's age
    const afterClockChange = (await window.client.search({ text: 'crate' }).finally(() => { Date.now = now })).hits.length
    const marked = window.sdk.locateMatches(message.content.text, matches).map(({ start, end }) => message.content.text.slice(start, end))
    return { scope, title: space.info.title, marked, refused, afterClockChange }
  })
  assert.deepEqual(found, { scope: 'all', title: 'Logistics', marked: ['shipped', 'crates'], refused: 'too_large', afterClockChange: 1 })
  assert.ok(bodies.length >= 3 && bodies.every((body) => !atob(JSON.parse(body).content.data).includes('crate')))
})

test('the export is a ZIP archive of all messages and files', { timeout }, async () => {
  await bob.click('options')
  await screenshot(bob, 'options-ja')
  await bob.click('export')
  await screenshot(bob, 'export-ja')
  const [download] = await Promise.all([bob.page.waitForEvent('download'), bob.click('confirm')])
  const unzip = 'import json, sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); print(json.dumps({n: z.read(n).decode() for n in z.namelist()}))'
  const entries = JSON.parse(execFileSync('python3', ['-c', unzip, await download.path()]))
  const { format, account, people, spaces } = JSON.parse(entries['export.json'])
  assert.deepEqual([format, spaces.length, people.map(({ email }) => email).sort()], [1, 2, [alice.email, bob.email]])
  const space = spaces.find(({ title }) => title === 'Logistics')
  assert.deepEqual(Object.keys(space), ['id', 'members', 'messages', 'title'])
  const messages = entries[`spaces/${space.id}/messages.jsonl`].trimEnd().split('\n').map((line) => JSON.parse(line))
  assert.deepEqual(messages.map(({ sequence }) => sequence), Array.from({ length: space.messages }, (_, i) => i + 1))
  assert.equal(messages.at(-1).text, 'Back to the present')
  const at = messages.findIndex(({ kind }) => kind === 'text')
  const path = `spaces/${space.id}/files/${at + 2}-1-invoice_請求_1.csv`
  assert.deepEqual(messages.slice(at, at + 3).map(({ sequence: _sequence, created: _created, ...rest }) => rest), [
    { kind: 'text', sender: account, text: 'We **shipped** the crates.', reactions: { '👍': [account] } },
    { kind: 'text', sender: account, thread: at + 1, text: 'ｻｰﾊﾞｰを再起動しました', files: [{ name: 'invoice..請求 1.csv', type: 'text/csv', size: 4, path }] },
    { kind: 'text', sender: account, deleted: true },
  ])
  assert.equal(entries[path], 'a,b\n')
})

test('signing out with an unsent message asks first', { timeout }, async () => {
  await bob.openSpace('Alice Moreau')
  await bob.page.route('**/messages', (route) => route.abort())
  await bob.send('未送信')
  await bob.see('.msg-row.pending', '未送信')
  await bob.page.goto(`${server.url}/account`)
  await bob.click('sign-out')
  await bob.see('dialog', '未送信のメッセージが 1 件')
  await screenshot(bob, 'sign-out-ja')
  await bob.click('cancel')
  await bob.click('sign-out')
  await bob.click('confirm')
  await bob.page.waitForSelector('#email')
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
