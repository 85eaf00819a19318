// The installed application and its service worker.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium } from 'playwright-core'
import { chromiumFlags, patience, pictures, root, Server, until } from '../lab/index.ts'
import { Device, emailOf } from './messaging.mjs'
import { awaitCached, awaitServiceWorker, awaitWorkerOfLanguage, listStorage, startLink } from './offline.mjs'

const server = new Server()
const directory = mkdtempSync(join(tmpdir(), 'sotto-install-'))
const timeout = 240_000
let context, link, alice, page

const readScriptName = async () => (await page.getAttribute('script[src*="/index-"]', 'src')).split('/').at(-1)

/** Builds the binary with `rename` applied to the names and contents of the embedded pages and scripts. */
async function buildWithRenamedAssets(rename) {
  const [assets, overlay, binary] = [join(root, 'web/dist'), join(directory, 'overlay.json'), join(directory, 'sotto')]
  const Replace = {}
  readdirSync(assets, { recursive: true }).filter((name) => /\.(js|html)$/.test(name)).forEach((name, i) => {
    const copy = Replace[join(assets, rename(name))] = join(directory, String(i))
    writeFileSync(copy, rename(readFileSync(join(assets, name), 'utf8')))
  })
  writeFileSync(overlay, JSON.stringify({ Replace }))
  await promisify(execFile)('go', ['build', '-overlay', overlay, '-o', binary, './cmd/sotto'], { cwd: root })
  return binary
}

before(async () => {
  // A private window cannot install applications, so this browser has a profile.
  const options = { executablePath: '/usr/bin/chromium', args: [...chromiumFlags, '--ignore-certificate-errors'], locale: 'en-US', timeout: patience }
  options.env = { ...process.env, HOME: directory } // for the application's desktop entry
  ;[context, link] = await Promise.all([chromium.launchPersistentContext(join(directory, 'profile'), options), startLink(server), server.start()])
  context.setDefaultTimeout(60_000)
  ;[page] = context.pages()
  alice = Object.assign(new Device(), { name: 'Alice Moreau', email: emailOf('Alice'), page })
  await page.goto(link.url)
}, { timeout })

after(async () => {
  await context?.close()
  await server.stop()
  rmSync(directory, { recursive: true })
})

test('a guest gets no service worker and no cache', { timeout }, async () => {
  await alice.see('#link')
  assert.deepEqual(await listStorage(alice), ['sotto'])
})

test('Chromium reports the application as installable', { timeout }, async () => {
  await alice.claim(server)
  await awaitServiceWorker(alice)
  const devtools = await context.newCDPSession(page)
  const { errors, data } = await devtools.send('Page.getAppManifest')
  assert.deepEqual([errors, (await devtools.send('Page.getInstallabilityErrors')).installabilityErrors], [[], []])
  for (const { src, sizes } of [...JSON.parse(data).icons, { src: await page.getAttribute('link[rel=apple-touch-icon]', 'href'), sizes: '180x180' }]) {
    assert.equal(await page.evaluate(async (url) => {
      const { width, height } = await createImageBitmap(await (await fetch(url)).blob())
      return `${width}x${height}`
    }, src), sizes)
  }
  await alice.click('account-menu')
  await alice.see('[data-action=install]', 'Install Sotto')
  await page.keyboard.press('Escape')
})

test('the icon of the installed application counts the unread conversations', { timeout }, async () => {
  const devtools = await context.newCDPSession(page)
  const manifestId = `${link.url}/`
  await devtools.send('PWA.install', { manifestId })
  const awaitBadge = (count) => until(`the badge is ${count}`, async () => (await devtools.send('PWA.getOsAppState', { manifestId })).badgeCount === count)
  const bob = Object.assign(new Device(), { name: 'Bob Ito', email: emailOf('Bob'), page: await context.newPage() })
  await bob.page.goto(server.url) // another origin, with its own storage
  await bob.signUp(await alice.invite(bob.email))
  await bob.page.click('a[href="/messages"]')
  await bob.createGroup('News', ['Alice'])
  await bob.send('Hello')
  await bob.row('Hello')
  await bob.page.close()
  await awaitBadge(1)
  await page.click('a[href="/messages"]')
  await alice.openSpace('News')
  await awaitBadge(0)
})

test('the copy of the page has its policies, and no other path has a copy', { timeout }, async () => {
  await alice.createGroup('Plans', [])
  await awaitCached(alice, ['Plans'])
  const readPolicies = (response) => Object.entries(response.headers()).filter(([name]) => name.endsWith('-policy')).sort()
  const policies = readPolicies(await page.reload())
  assert.match(Object.fromEntries(policies)['content-security-policy'], /^default-src 'none'/)
  link.setMode('down')
  for (const path of ['/activity', '/calls', '/recordings', '/account', '/messages']) {
    assert.deepEqual(readPolicies(await page.goto(link.url + path)), policies)
    await alice.see('.shell-nav')
  }
  assert.equal(await page.evaluate(() => {
    document.head.append(Object.assign(document.createElement('script'), { text: 'window.ran = true' }))
    return window.ran
  }), undefined)
  for (const path of ['/api/v1/identity', '/console/', '/sdk/v1/sotto.js', '/embed/abcd', '/m/abcd']) {
    const tab = await context.newPage()
    await assert.rejects(tab.goto(link.url + path), /net::ERR_/, path)
    await tab.close()
  }
})

test('the copy has only English and the languages that were used', { timeout }, async () => {
  const listCatalogs = () => page.evaluate(async () => {
    const requests = await (await caches.open((await caches.keys())[0])).keys()
    return requests.flatMap(({ url }) => /text-(\w+-\w\w)-/.exec(url)?.[1] ?? []).sort().join()
  })
  assert.equal(await listCatalogs(), 'client-en,guest-en,member-en')
  link.setMode('up')
  await page.evaluate(() => window.sotto.language('ja'))
  await until('Japanese is added', async () => await listCatalogs() === 'client-en,client-ja,guest-en,guest-ja,member-en,member-ja')
  await awaitWorkerOfLanguage(alice, 'ja')
  link.setMode('down')
  await page.goto(`${link.url}/messages?lang=ja`)
  await alice.see('.shell-nav', 'メッセージ')
  link.setMode('up')
  await page.goto(`${link.url}/messages?lang=en`)
  await alice.see('.shell-nav', 'Messages')
  await page.evaluate(() => window.sotto.language('en'))
  await awaitWorkerOfLanguage(alice, 'en')
})

test('an upgrade is announced, and replaces the client and its copy', { timeout }, async () => {
  // The next release differs in the name of its script, and so in that of its cache.
  const [script, [cache]] = [await readScriptName(), await page.evaluate(() => caches.keys())]
  const next = script.replace(/.{4}\.js$/, 'NEXT.js')
  const upgraded = await buildWithRenamedAssets((text) => text.replaceAll(script, next).replaceAll(cache.slice(-16), 'f'.repeat(16)))
  await server.kill()
  server.binary = upgraded
  await server.start()
  link.setMode('up')
  await alice.see('.shell-banner', 'updated')
  await alice.audit()
  await page.screenshot({ path: join(pictures, 'offline-upgrade.png') })
  await Promise.all([page.waitForEvent('load'), alice.click('reload')])
  assert.equal(await readScriptName(), next)
  await until('only the new copy remains', async () => (await page.evaluate(() => caches.keys())).join() === `sotto-client-${'f'.repeat(16)}`)
  await awaitServiceWorker(alice)
  link.setMode('down')
  await page.reload()
  await alice.see('.msg-space', 'Plans')
  assert.equal(await readScriptName(), next)
})
