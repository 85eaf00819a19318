// The console's nodes page, against a cluster of two nodes on a private PostgreSQL.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConsoleLab } from './console.mjs'
import { Server, until } from '../lab/index.ts'
import { needsTool } from '../lab/require.mjs'

const postgresRoot = '/usr/lib/postgresql'

/** Returns the database URL, and a function that stops the server. */
function startPostgres() {
  const directory = mkdtempSync(join(tmpdir(), 'sotto-postgres-'))
  chmodSync(directory, 0o777)
  const programs = join(postgresRoot, readdirSync(postgresRoot).at(-1), 'bin')
  const run = (program, ...args) => execFileSync('runuser', ['-u', 'nobody', '--', join(programs, program), '-D', join(directory, 'data'), ...args], { cwd: directory, stdio: 'ignore' })
  run('initdb', '--no-sync', '--auth=trust', '--username=sotto', '--encoding=UTF8', '--locale=C')
  run('pg_ctl', '-o', `-k ${directory}`, 'start')
  const stop = () => {
    run('pg_ctl', '-m', 'immediate', 'stop')
    rmSync(directory, { recursive: true })
  }
  return { url: 'postgres://sotto@127.0.0.1/postgres?sslmode=disable', stop }
}

function createNode(name, port, database) {
  return new Server([
    '[server]', `listen = ":${port}"`, `admin_listen = "127.0.0.1:${port + 1}"`, 'url = "https://localhost:8443"', '[media]', `port = ${port}`,
    '[cluster]', `name = "${name}"`, `listen = "198.18.0.1:${port + 2}"`, '[store]', `database = "${database}"`, '[identity]', 'domain = ""', '[kms]', 'domain = ""', '',
  ].join('\n'))
}

function runClusterCommand({ binary, config, data }, args, input) {
  return execFileSync(binary, ['ctl', '-config', config, '-data', data, 'cluster', ...args], { input, stdio: 'pipe' })
}

test('a node can be drained and resumed (AD1)', { timeout: 240_000, skip: needsTool('postgres') }, async (t) => {
  const postgres = startPostgres()
  const [first, second] = [createNode('tokyo-1', 8443, postgres.url), createNode('tokyo-2', 9443, postgres.url)]
  const running = []
  t.after(() => Promise.all(running.map((part) => part.stop())).finally(postgres.stop))
  runClusterCommand(first, ['init'])
  const lab = await ConsoleLab.start({ server: first, claim: false })
  running.push(lab)
  const ui = await lab.signInWithToken()
  await ui.open('nodes')
  await ui.see('.callout', 'not redundant')
  await ui.row(/the database has no standby.*add a synchronous standby/)
  await ui.row(/the load balancer/)
  await ui.page.selectOption('.preferences [name=language]', 'ja')
  await ui.row(/データベースにスタンバイがありません.*同期スタンバイを追加/)
  assert.deepEqual(await ui.page.locator('main [lang=en]').allInnerTexts(), [])
  await ui.page.selectOption('.preferences [name=language]', 'en')
  await ui.press('drain')
  await ui.press('submit')
  await ui.see('dialog [role=alert]', 'no other node')
  await ui.press('cancel')

  runClusterCommand(second, ['join', '-'], runClusterCommand(first, ['token']))
  await second.start()
  running.push(second)
  await ui.press(ui.action('drain', await ui.row(/tokyo-2.*Running/)))
  await ui.confirm()
  await ui.row(/tokyo-2.*Drained, safe to stop/)
  await assert.rejects(second.text('/readyz'), /503/)
  await ui.review('nodes')
  await ui.open('health')
  await ui.see('.stats .danger', '1 / 2')
  await ui.open('nodes')
  await ui.press('resume')
  await ui.row(/tokyo-2.*Running/)
  await until('the node is ready again', () => second.text('/readyz'))
})
