// Approves connectors at the KMS of a running server, as two officers do.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../lab/index.ts'

const pkcs8Ed25519 = Buffer.from('302e020100300506032b657004220420', 'hex')

/** Runs `sotto kms` against the server's KMS, and returns its output. */
export function runKms(server, ...args) {
  const { status, stdout, stderr } = spawnSync(server.binary, ['kms', ...args, '--data', server.data], { encoding: 'utf8' })
  assert.equal(status, 0, stderr)
  return stdout
}

/** Returns the flags of the two officers, whom the first call appoints. */
export function officerFlags(server) {
  return ['olga', 'otto'].map((name) => {
    const file = join(server.data, name)
    if (!existsSync(file)) writeFileSync(file, runKms(server, 'officers', 'add', name), { mode: 0o600 })
    return `--officer-file=${file}`
  })
}

/** Approves the connector with a key file, and returns its public key. An empty name selects the default. */
export async function approveConnector(server, kind, keyFile, name = '') {
  await until('the KMS is ready and the connector has a key', async () => existsSync(keyFile) && /kms: ready/.test(await server.text('/readyz')))
  return approveKeyFile(server, kind, keyFile, name)
}

/** Like approveConnector, for a KMS that is ready. */
export function approveKeyFile(server, kind, keyFile, name = '') {
  const seed = Buffer.from(readFileSync(keyFile, 'utf8').trim(), 'hex')
  const { x } = createPublicKey(createPrivateKey({ key: Buffer.concat([pkcs8Ed25519, seed]), format: 'der', type: 'pkcs8' })).export({ format: 'jwk' })
  const key = Buffer.from(x, 'base64url').toString('base64')
  for (const officer of officerFlags(server)) runKms(server, 'approve', kind, key, `--name=${name}`, officer)
  return key
}
