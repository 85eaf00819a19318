// A new device fetches its keys in batches, and the page marks the same matches with and without the
// search service.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer, get } from 'node:http'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { chromium, root, Server, until } from '../lab/index.ts'
import { Device, enableService, password } from './messaging.mjs'

const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n[messaging]\nwrites_per_second = 200\n`)
const timeout = 120_000
const spaces = 60
let browser
let alice
let phone

const screenshot = ({ page }, name) => page.screenshot({ path: join(root, `web/e2e/out/${name}.png`), animations: 'disabled' })

async function countKmsRequests() {
  const [response] = await once(get({ socketPath: join(server.data, 'kms/ops.sock'), path: '/metrics', agent: false }), 'response')
  return Number(/^sotto_kms_requests_total\S* (\d+)/m.exec(await readText(response))[1])
}

before(async () => {
  mkdirSync(join(root, 'web/e2e/out'), { recursive: true })
  ;[browser] = await Promise.all([chromium(), server.start()])
  alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  const { page } = await Device.open(browser, { url: siteOrigin }, 'SDK')
  await page.evaluate(async ({ url, credentials, count }) => {
    const client = await (await import(`${url}/sdk/v1/sotto.js`)).connectMessaging({ server: url, credentials: async () => credentials })
    await Promise.all(Array.from({ length: count - 1 }, () => client.createGroup({ title: 'Team', members: [] })))
    await client.createGroup({ title: 'Sales Europe', members: [] })
    await client.createGroup({ title: 'Operations', members: [] })
  }, { url: server.url, credentials: { email: alice.email, password }, count: spaces })
  await page.close()
  await alice.page.click('a[href="/messages"]')
  await alice.openSpace('Operations')
  await alice.send('The red team found a red NullPointerException in Kubernetes 👍🏽')
  await alice.send(`<@${await alice.account('accountName')}> shipped 🎉`)
  await alice.send("Merci à l'équipe: προσφορά, الفاتورة, INC0012345")
  await alice.send('髙橋さんとの打ち合わせ team red 회의는 มีประชุมตอนเช้า')
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a new device reads the titles with few KMS requests', { timeout }, async () => {
  const earlier = await countKmsRequests()
  phone = await Device.open(browser, server, 'Alice Moreau', '/messages', { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' })
  await phone.signIn()
  await phone.click('search-messages') // its filter lists all spaces at once
  await until('the titles are shown', async () => await phone.page.locator('#msg-search-space option', { hasText: 'Team' }).count() === spaces - 1)
  const requests = await countKmsRequests() - earlier
  assert.ok(requests < spaces / 2, `${requests} requests for ${spaces} spaces`)
})

test('the device and the service mark the same matches', { timeout }, async () => {
  const checkQueries = async () => {
    await alice.search('高橋 打合せ 회의 ประชุม', ['髙橋', '打ち合わせ', '회의', 'ประชุม'])
    await alice.search(':tada: moreau', ['Moreau', '🎉'])
    await alice.search('@alice shipped', ['Alice', 'shipped'])
    await alice.search('"red team"', ['red team'])
    await alice.search('pointer ku* 👍', ['NullPointerException', 'Kubernetes', '👍🏽'])
    await alice.search('equipe ΠΡΟΣΦΟΡΑ فاتورة 12345', ["l'équipe", 'προσφορά', 'الفاتورة', 'INC0012345'])
    await alice.search('team -kubernetes', ['team'])
    await alice.search('merci OR shipped -@alice', ['Merci'])
    for (const [text, status] of [
      ['from:me in:oper', '4 results'], ['in:Operations -team', '2 results'], ['merci in:"Sales Europe"', 'No m'],
      ['merci from:nobody', 'Nothing from “nobody”'], ['merci in:team', 'matches several conversations'], ['merci -from:me', 'Use from: only once'],
    ]) {
      await alice.search(text, [])
      await alice.see('.msg-search', status)
    }
    await alice.search('from:Alice Moreau AND merci', ['Merci'])
    await alice.search('merci OR shipped from:"alice moreau" in:#operations', ['Merci', 'shipped'])
  }
  await checkQueries()
  await alice.see('.msg-search-note', 'Only the messages loaded')
  await enableService(server, 'search', alice)
  await alice.search('find', ['found'])
  await checkQueries()
  await screenshot(alice, 'search-terms')
  await phone.see('.msg-search', '引用符')
  await screenshot(phone, 'search-hint-ja')
  await phone.audit()
  assert.deepEqual([...alice.errors, ...phone.errors], [])
})
