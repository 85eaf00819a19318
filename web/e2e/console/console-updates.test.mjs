// The console reports a new version and upgrades the real binary to it (rows AU4, H4).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { ConsoleLab } from './console.mjs'
import { Server, binary } from '../lab/index.ts'
import { needsTool } from '../lab/require.mjs'

/** Returns the signed files, by URL path, of this binary with the major version 9. */
function createRelease(dir) {
  const run = (program, args, input) => execFileSync(program, args, { cwd: dir, input, maxBuffer: 2 ** 30 })
  const content = readFileSync(binary)
  const number = readFileSync(new URL('../../../internal/version/VERSION', import.meta.url), 'latin1')
  // The rules of time zones end like versions: ",M11.1.0".
  content.write('9', content.toString('latin1').search(`(?<!,M1?)${number.replaceAll('.', '\\.')}`))
  mkdirSync(join(dir, 'release'))
  writeFileSync(join(dir, 'release/sotto'), content, { mode: 0o755 })
  const version = String(run('release/sotto', ['version'])).split(' ')[1]
  const tarball = gzipSync(run('tar', ['-c', 'release']), { level: 0 })
  const file = {
    kind: 'tarball', arch: process.arch.replace('x64', 'amd64'), name: 'sotto.tar.gz', size: tarball.length, sha256: createHash('sha256').update(tarball).digest('hex'),
  }
  const feed = JSON.stringify({ version, published: new Date(), expires: new Date(Date.now() + 3600_000), files: [file] })
  run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', 'key'])
  const signature = run('ssh-keygen', ['-q', '-Y', 'sign', '-n', 'sotto-update', '-f', 'key'], feed)
  return { version, key: readFileSync(join(dir, 'key.pub'), 'utf8').trim(), files: { '/feed.json': feed, '/feed.json.sig': signature, '/sotto.tar.gz': tarball } }
}

test('an administrator upgrades from the console, after a failed attempt', { skip: needsTool('ssh-keygen') }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-update-'))
  t.after(() => rmSync(dir, { recursive: true }))
  const { version, key, files } = createRelease(dir)
  let served = { ...files, '/sotto.tar.gz': 'damaged' }
  const feed = createServer((request, response) => response.end(served[request.url])).listen(0, '127.0.0.1')
  t.after(() => feed.close())
  await once(feed, 'listening')
  symlinkSync(resolve(binary), join(dir, 'sotto'))
  delete process.env.container
  const config = `[update]\nfeed = "http://127.0.0.1:${feed.address().port}/feed.json"\nkeys = ["${key}"]\n`
  const lab = await ConsoleLab.start({ server: new Server(config, { binary: join(dir, 'sotto') }) })
  t.after(() => lab.stop())

  const ui = await lab.signIn()
  await ui.open('updates')
  await ui.press('check')
  await ui.see('.callout', `Version ${version} is available`)
  await ui.review('updates')
  await ui.press('upgrade')
  await ui.confirm()
  await ui.see('[role=alert]', 'signed SHA-256')
  await ui.page.setViewportSize({ width: 390, height: 800 })
  await ui.review('updates-failed')

  served = files
  await ui.press('upgrade')
  await ui.confirm()
  await ui.see('.callout', 'no newer version')
  await ui.row(version)
  assert.ok(String(execFileSync(join(dir, 'sotto'), ['version'])).includes(version))

  await ui.fill({ 'update.window': 'Sun 02:00-04:00' })
  await ui.page.keyboard.press('Enter')
  await ui.see('.details', 'Sun 02:00-04:00')
})
