// sotto-edge, the program without accounts, keys and messaging, in a cluster of its own kind.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { checkMedia, cr, joinBrowser, killOwner, startCluster, timeout } from './clusterlab.mjs'
import { binary, sameSecurityCode } from './lab.mjs'

test('Chromium holds an encrypted meeting through sotto-edge, and keeps it when one of three nodes is killed', { timeout }, async (t) => {
  const cluster = await startCluster(t, '', { program: join(dirname(binary), 'sotto-edge'), onlyChromium: true })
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
