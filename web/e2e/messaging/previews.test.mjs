// Rows P5 and FI4: the page shows the preview of a document once the consented service has rendered it.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, Server } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { needsTool } from '../lab/require.mjs'

const server = new Server()
let browser

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()])
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a document gets a preview after consent', { timeout: 240_000, skip: needsTool('pdftoppm') }, async () => {
  const alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  await alice.page.click('a[href="/messages"]')
  await alice.createGroup('Reports', [])
  const printer = await alice.page.context().newPage()
  await printer.setContent('<h1>Quarterly report</h1><p>Revenue has grown.</p><h1 style="break-before: page">Outlook</h1>')
  await alice.attach({ name: 'report.pdf', mimeType: 'application/pdf', buffer: await printer.pdf({ format: 'A6', landscape: true }) })
  await printer.close()
  await alice.sendFiles(1)
  await alice.see('.msg-file', 'report.pdf')
  assert.equal(await alice.page.locator('.msg-pages').count(), 0)

  const sotto = (...args) => execFileSync(server.binary, [...args, '-config', server.config, '-data', server.data])
  const officers = ['olga', 'otto'].map((name) => {
    const file = join(server.data, `${name}.officer`)
    writeFileSync(file, sotto('kms', 'officers', 'add', name), { mode: 0o600 })
    return file
  })
  for (const file of officers) sotto('content', 'enable', 'preview', '-officer-file', file)

  await alice.page.click('.msg-pages summary', { timeout: 60_000 })
  await alice.page.waitForFunction(() => [...document.querySelectorAll('.msg-pages img')].filter((image) => image.naturalWidth === 1024).length === 2)
  await alice.audit()
  if (process.env.SOTTO_SHOT) await alice.page.screenshot({ path: process.env.SOTTO_SHOT })
  assert.deepEqual(alice.errors, [])
})
