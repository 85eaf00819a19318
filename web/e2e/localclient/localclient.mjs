// Runs sotto-client for the browser tests.
import assert from 'node:assert/strict'
import { createHash, X509Certificate } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { spawnWatched, until } from '../lab/index.ts'
import { buildProgram } from '../lab/programs.mjs'

/** The pin of a PEM certificate's key. */
export const computePin = (file) =>
  `sha256/${createHash('sha256').update(new X509Certificate(readFileSync(file)).publicKey.export({ type: 'spki', format: 'der' })).digest('base64')}`

/** The value of --identity-pin for a server. */
export async function readIdentityPin(server) {
  const file = join(server.data, 'identity/certificate.pem')
  await until('the identity service has a certificate', () => existsSync(file))
  const { subjectAltName, fingerprint256 } = new X509Certificate(readFileSync(file))
  return `${subjectAltName.replace('DNS:', '')}/${fingerprint256}`
}

/** Starts sotto-client for an appliance. The result has the `url` that it prints, so it can stand in for a Server. */
export async function startLocalClient(appliance, certificateFile, ...flags) {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-client-'))
  const binary = process.env.SOTTO_CLIENT_BIN ?? join(dir, 'sotto-client')
  if (!process.env.SOTTO_CLIENT_BIN) buildProgram('./cmd/sotto-client', binary)
  const child = spawnWatched(binary, [appliance, '--no-browser', '--config-dir', dir, '--pin', computePin(certificateFile), ...flags])
  const client = { url: '', log: '' }
  const exited = new Promise((resolve) => child.once('exit', resolve))
  child.stdout.on('data', (text) => { client.url = new URL(text).origin })
  child.stderr.on('data', (text) => { client.log += text })
  await until('sotto-client serves', () => client.url || child.exitCode !== null)
  assert.ok(client.url, client.log)
  return Object.assign(client, {
    async stop() {
      child.kill()
      await exited
      rmSync(dir, { recursive: true })
    },
  })
}
