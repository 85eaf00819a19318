// The bot of the guide's first example, and its label in the messages page.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { readExample, recordSent } from '../lab/guides.mjs'
import { chromium, root, Server } from '../lab/index.ts'
import { Device } from './messaging.mjs'

test('a bot on the SDK answers mentions and is labeled (BT1, BT4)', { timeout: 240_000 }, async (t) => {
  const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
  await once(site, 'listening')
  const siteOrigin = `http://localhost:${site.address().port}`
  const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
  await server.start()
  t.after(() => server.stop())
  const browser = await chromium()
  t.after(() => browser.close())
  const alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  const keyFile = join(server.data, 'bot.pem')
  const id = String(execFileSync(server.binary, ['ctl', '-data', server.data, 'bots', 'create', 'Echo', '-owner', alice.email, '-key-file', keyFile])).trim()

  const { page } = await browser.person('SDK', siteOrigin, { tone: 440, hue: 200 })
  const sent = recordSent(page)
  await page.evaluate((given) => Object.assign(window, given), { server: server.url, id, key: readFileSync(keyFile, 'utf8') })
  const example = readExample('docs/develop/bots.md', 'js').replace('@sotto-edge/sdk', `${server.url}/sdk/v1/sotto.js`)
  await page.addScriptTag({ type: 'module', content: `${example}
    client.on('message', (_, { sender, content }, isNew) => isNew && content && !isBot(sender) && window.received.push(content.text))
    window.received = []` })
  await page.waitForFunction(() => window.received)

  await alice.page.goto(`${server.url}/messages`)
  await alice.createGroup('Release', ['Echo'])
  await alice.send('Not for the bot')
  await alice.row('Not for the bot')
  await alice.composer().pressSequentially('@Ec')
  await alice.see('[role=option] .msg-tag.bot', 'Bot')
  await alice.page.keyboard.press('Enter')
  await alice.composer().pressSequentially('are you there?')
  await alice.page.keyboard.press('Enter')
  await (await alice.row('At your service.')).locator('.msg-tag.bot').waitFor()
  assert.deepEqual(await page.evaluate(() => window.received.map((text) => text.split('> ')[1])), ['are you there?'])
  assert.ok(sent.length > 0)
  assert.deepEqual(sent.filter((text) => text.includes('At your service')), [])
  await alice.audit()
  mkdirSync(join(root, 'web/e2e/out'), { recursive: true })
  await alice.page.screenshot({ path: join(root, 'web/e2e/out/bot.png'), animations: 'disabled' })
})
