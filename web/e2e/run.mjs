// Runs browser tests. Each file runs in its own anonymous network namespace: no traffic leaves the machine, servers do not compete for
// ports, and the server has a non-loopback address, which Firefox needs. Needs root.
//
//     node run.mjs                      the files of the gate
//     SOTTO_SUITE=codecs node run.mjs   the files of a suite (see suites.mjs)
//     node run.mjs screens.test.mjs     the named files
//     node run.mjs --exclusive          only the files that run alone; --shared: only the others
import { spawn } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { recordResult } from './reporter.mjs'
import { exclusive, selected, selection, suites } from './suites.mjs'

const here = fileURLToPath(new URL('.', import.meta.url))

const { values: only, positionals: named } = parseArgs({ allowPositionals: true, options: { exclusive: { type: 'boolean' }, shared: { type: 'boolean' } } })

const env = {
  // Chromium's headless shell is the same engine without browser UI, at a fraction of the CPU time per page.
  ...(selected('gate') || selected('race')) && { SOTTO_CHROMIUM: '/usr/bin/chromium-headless-shell' },
  ...process.env,
  ...named.length === 0 && { SOTTO_SUITE: selection.join(',') },
}

const reporters = ['spec', './reporter.mjs'].flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout'])

/** Runs one file and resolves to whether it passed. Buffered output is printed when the file ends. */
const runFile = (file, buffered) => new Promise((resolve, reject) => {
  const started = performance.now()
  const stdio = buffered ? ['ignore', 'pipe', 'pipe'] : ['ignore', 'inherit', 'inherit']
  const child = spawn('../../scripts/isolate/run.sh', [process.execPath, '--test', ...reporters, file], { cwd: here, stdio, env })
  const output = []
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk))
  child.once('error', reject)
  child.once('close', (status) => {
    process.stdout.write(Buffer.concat(output))
    console.log(`-- ${file}: ${status === 0 ? 'ok' : 'FAILED'} in ${Math.round((performance.now() - started) / 1000)} s`)
    recordResult(status === 0 ? 'pass' : 'fail', file, '(file)')
    resolve(status === 0)
  })
})

/** Runs files in a number of parallel lanes and returns those that failed. */
async function runFiles(files, lanes) {
  const queue = [...files]
  const failed = []
  await Promise.all(Array.from({ length: lanes }, async () => {
    for (let file = queue.shift(); file; file = queue.shift()) {
      if (!(await runFile(file, lanes > 1))) failed.push(file)
    }
  }))
  return failed
}

function exitWithUsageError(message) {
  console.error(message)
  process.exit(2)
}

const listed = Object.values(suites).flat()
const unlisted = readdirSync(here).filter((file) => file.endsWith('.test.mjs') && !listed.includes(file))
if (unlisted.length > 0) exitWithUsageError(`add to a suite in suites.mjs: ${unlisted.join(', ')}`)
const unknown = selection.find((name) => !Object.hasOwn(suites, name))
if (unknown !== undefined) exitWithUsageError(`unknown suite "${unknown}"; choose one of: ${Object.keys(suites).join(' ')}`)

const files = named.length > 0 ? named : [...new Set(selection.flatMap((name) => suites[name]))]
const alone = files.filter((file) => files.length === 1 || selection.some((name) => name !== 'gate') || exclusive.includes(file))
const shared = files.filter((file) => !alone.includes(file))
const failed = [...await runFiles(only.exclusive ? [] : shared, 2), ...await runFiles(only.shared ? [] : alone, 1)]

// The summary counts each file that the gate leaves to a suite as one test.
if (named.length === 0 && selected('gate')) {
  for (const [name, members] of Object.entries(suites)) {
    for (const file of members.filter((member) => !files.includes(member))) recordResult('skip', file, '(file)', `runs with SOTTO_SUITE=${name}`)
  }
}
if (failed.length > 0) {
  console.log(`-- failed: ${failed.join(', ')}`)
  process.exitCode = 1
}
