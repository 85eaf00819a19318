// Replaces each large third-party file of dist by NAME.gz. They rarely change, whereas git stores the
// versions of the other files as differences only while they are not compressed. The script uses pako
// because the output of Node's zlib may differ between versions and processors.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzip } from 'pako'

const assets = fileURLToPath(new URL('../dist/assets', import.meta.url))

for (const name of readdirSync(assets).filter((file) => /\.(wasm|mjs|tflite|bcmap)$/.test(file))) {
  const path = join(assets, name)
  writeFileSync(`${path}.gz`, gzip(readFileSync(path), { level: 9 }))
  rmSync(path)
}
