// Runs files of browser tests, one after the other. A file is found by its base name. Each runs in its own anonymous network namespace: no traffic leaves the machine,
// servers do not compete for ports, and the server has a non-loopback address, which Firefox needs. Needs root.
//
//     node run.mjs whip.test.mjs                        the tests of a file that belong to no suite
//     SOTTO_SUITE=browsers node run.mjs whip.test.mjs   also those of a suite (see suites.mjs)
import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fullChromium, selected } from './suites.mjs'

const here = fileURLToPath(new URL('.', import.meta.url))
const reporters = ['spec', './reporter.mjs'].flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout'])
// As root, Chromium raises the priority of its media threads, which starve a page's main thread on a slow machine.
// A run of a suite keeps those priorities, because it may measure gaps in audio.
const limitPriorities = process.env.SOTTO_SUITE ? [] : ['setpriv', '--bounding-set=-sys_nice']

/** Runs one file and returns whether it passed. */
function runFile(file) {
  const [path] = globSync(`**/${file}`, { cwd: here, exclude: ['node_modules', 'testdata'] })
  if (!path) throw new Error(`no directory of web/e2e has ${file}`)
  // Chromium's headless shell is the same engine without browser UI, at a fraction of the CPU time per page.
  const usesShell = !fullChromium.includes(file) && !selected('timing')
  const env = { ...usesShell && { SOTTO_CHROMIUM: '/usr/bin/chromium-headless-shell' }, ...process.env }
  const { status, error } = spawnSync('../../scripts/isolate/run.sh', [...limitPriorities, process.execPath, '--test', ...reporters, path], { cwd: here, stdio: 'inherit', env })
  if (error) throw error
  return status === 0
}

const files = process.argv.slice(2).map((file) => basename(file))
if (files.length === 0 || files.some((file) => file.startsWith('-'))) { // with only a flag, Node.js would run every file
  console.error('usage: node run.mjs FILE...\n`make e2e` runs every file.')
  process.exit(2)
}
const failed = files.filter((file) => !runFile(file))
if (failed.length > 0) {
  console.log(`-- failed: ${failed.join(', ')}`)
  process.exitCode = 1
}
