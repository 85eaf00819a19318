// Writes dist-gzip, the copy of dist that the Go package embeds. It uses pako because the output of
// Node's zlib may differ between versions and processors, and the build must be reproducible.
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzip } from 'pako'

const [source, target] = ['../dist', '../dist-gzip'].map((path) => fileURLToPath(new URL(path, import.meta.url)))

rmSync(target, { recursive: true, force: true })
for (const name of readdirSync(source, { recursive: true })) {
  if (!statSync(join(source, name)).isFile()) continue
  mkdirSync(dirname(join(target, name)), { recursive: true })
  writeFileSync(join(target, `${name}.gz`), gzip(readFileSync(join(source, name)), { level: 9 }))
}
