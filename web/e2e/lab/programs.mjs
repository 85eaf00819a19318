// Go programs that tests run besides the server.
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from './index.ts'

/** Writes the program of a main package to `binary`. It copies one that `make test-all` has built (HELPERS in the Makefile). */
export function buildProgram(directory, binary) {
  const built = process.env.SOTTO_HELPERS && join(process.env.SOTTO_HELPERS, basename(directory))
  if (built && existsSync(built)) copyFileSync(built, binary)
  else execFileSync('go', ['build', '-o', binary, directory], { cwd: root })
}
