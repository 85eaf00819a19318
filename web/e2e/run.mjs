// Runs browser tests. Each file runs in its own anonymous network namespace: no traffic leaves the machine, servers do not compete for
// ports, and the server has a non-loopback address, which Firefox needs. Needs root.
//
//     node run.mjs                      the files of the gate
//     SOTTO_SUITE=codecs node run.mjs   the files of a suite (see suites.mjs)
//     node run.mjs screens.test.mjs     the named files
import { spawn } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { exclusive, selected, selection, suites } from './suites.mjs'

const here = fileURLToPath(new URL('.', import.meta.url))

// The gate uses Chromium's headless shell, the same engine without browser UI, at a fraction of the CPU time per page.
const env = selected('gate') ? { SOTTO_CHROMIUM: '/usr/bin/chromium-headless-shell', ...process.env } : process.env

// Without "addrgenmode none", a link-local address appears seconds later and Chromium aborts its requests on that network change.
const network = `
set -e
ip link set lo up
ip link add sotto0 type veth peer name sotto1
for end in sotto0 sotto1; do ip link set $end addrgenmode none; done
ip addr add 198.18.0.1/24 dev sotto0
ip link set sotto0 up
ip link set sotto1 up
ip route add default dev sotto0
exec "$0" "$@"`

/** Runs one file and resolves to whether it passed. Buffered output is printed when the file ends. */
const runFile = (file, buffered) => new Promise((resolve, reject) => {
  const started = performance.now()
  const stdio = buffered ? ['ignore', 'pipe', 'pipe'] : ['ignore', 'inherit', 'inherit']
  const child = spawn('unshare', ['--net', 'sh', '-c', network, process.execPath, '--test', '--test-reporter=spec', file], { cwd: here, stdio, env })
  const output = []
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk))
  child.once('error', reject)
  child.once('close', (status) => {
    process.stdout.write(Buffer.concat(output))
    console.log(`-- ${file}: ${status === 0 ? 'ok' : 'FAILED'} in ${Math.round((performance.now() - started) / 1000)} s`)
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

const named = process.argv.slice(2)
const files = named.length > 0 ? named : [...new Set(selection.flatMap((name) => suites[name]))]
const alone = files.filter((file) => files.length === 1 || selected('timing') || exclusive.includes(file))
const failed = [...await runFiles(files.filter((file) => !alone.includes(file)), 2), ...await runFiles(alone, 1)]
if (failed.length > 0) {
  console.log(`-- failed: ${failed.join(', ')}`)
  process.exitCode = 1
}
