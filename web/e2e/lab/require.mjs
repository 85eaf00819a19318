// What a browser test needs besides the server. Each `needs` function returns the value of a test's `skip` option: false if the
// requirement is met, otherwise the reason and the remedy. With CI=true it throws instead. For a test that belongs to a suite, ask for
// the suite first: `skip: unless('sip') || needsTool('kamailio')`.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { selected } from '../suites.mjs'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const table = 'test/lab/suite/tools.txt'
const rows = readFileSync(join(root, table), 'utf8').split('\n').map((line) => line.split(/\s+/))

function lookUpTool(name) {
  const [, suites, , path] = rows.find((row) => row[0] === name) ?? []
  if (!suites) throw new Error(`${name} is not listed in ${table}`)
  return { suites: suites.split(','), path }
}

function reportMissing(requirement, remedy) {
  const reason = `needs ${requirement}: ${remedy}`
  if (process.env.CI === 'true') throw new Error(`${reason} (CI=true does not skip)`)
  return reason
}

/** The path of a tool of the table, or undefined if it is not installed. */
export function toolPath(name) {
  const { path } = lookUpTool(name)
  const candidates = path ? [resolve(root, path)] : [...process.env.PATH.split(delimiter), '/usr/sbin'].map((dir) => join(dir, name))
  return candidates.find(existsSync)
}

/** Requires a tool of the table. It throws if the running suite does not install the tool, even where it happens to be present. */
export function needsTool(name) {
  const { suites } = lookUpTool(name)
  const isCommon = suites.includes('ci') || suites.includes('base')
  if (!isCommon && process.env.SOTTO_SUITE && !suites.some(selected)) throw new Error(`only the suites ${suites.join(', ')} install ${name}`)
  return !toolPath(name) && reportMissing(name, isCommon ? 'run scripts/deps.sh' : `run scripts/deps.sh ${suites[0]}`)
}

/** Requires a commit of the git history. */
export const needsCommit = (commit) =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status !== 0 &&
  reportMissing(`commit ${commit}`, 'use a full clone (git fetch --unshallow)')
