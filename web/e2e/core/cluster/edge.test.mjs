// sotto-edge, the program without accounts, keys and messaging.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { checkMedia, cr, joinBrowser, killOwner, startCluster, timeout } from './clusterlab.mjs'
import { ConsoleLab } from '../../console/console.mjs'
import { Server, binary, sameSecurityCode } from '../../lab/index.ts'

const program = join(dirname(binary), 'sotto-edge')

test('Chromium holds an encrypted meeting through sotto-edge, and keeps it when one of three nodes is killed', { timeout }, async (t) => {
  const cluster = await startCluster(t, '', { program, onlyChromium: true })
  assert.equal(Object.keys(cluster.nodes).length, 3)
  for (const { log } of Object.values(cluster.nodes)) assert.match(readFileSync(log, 'utf8'), /`sotto-edge doctor`/)
  const room = await cluster.call('open')
  const people = await Promise.all([joinBrowser(cr, cluster, room, 'Ann', 523), joinBrowser(cr, cluster, room, 'Ben', 784)])
  const code = await sameSecurityCode(people)
  await checkMedia(people)

  await killOwner(cluster, room, people, 'kill')
  assert.equal(await sameSecurityCode(people), code)
  cluster.passed = true
})

test('the console of sotto-edge offers only pages that work', { timeout }, async (t) => {
  const lab = await ConsoleLab.start({ claim: false, server: new Server('', { binary: program }) })
  t.after(() => lab.stop())
  const ui = await lab.signInWithToken()
  const failed = []
  ui.page.on('response', (response) => response.status() >= 400 && failed.push(response.url()))
  const pages = await ui.page.locator('nav a').evaluateAll((links) => links.map((a) => a.hash.slice(2)))
  await ui.open('features')
  pages.push(...await ui.page.locator('main a').evaluateAll((links) => links.map((a) => a.hash.slice(2))))
  assert.deepEqual([...new Set(pages)].filter((id) => /settings-|backups|updates/.test(id)), ['settings-turn'])
  for (const id of pages) await ui.open(id)
  await ui.page.waitForLoadState('networkidle')
  assert.deepEqual(failed, [])
})
