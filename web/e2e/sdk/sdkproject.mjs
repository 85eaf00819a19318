// An empty project outside the checkout, with the packed SDK and a copy of its example in `clinic`.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root, until } from '../lab/index.ts'

// The tests have no network, so the tools are linked. None of the SDK's own build dependencies is.
const tools = { web: ['vite', 'typescript', '@types/node'], 'web/e2e': ['esbuild', 'react', 'react-dom', '@types/react', '@types/react-dom'] }

export class Project {
  dir = mkdtempSync(join(tmpdir(), 'sotto-project-'))
  env = { ...process.env }
  children = []

  static async install(server, ...keyFlags) {
    const project = new Project()
    const modules = join(project.dir, 'node_modules')
    project.write('package.json', '{ "type": "module" }')
    await project.run(server.binary, 'sdk', 'sotto-sdk.tgz')
    await project.run('npm', 'install', '--offline', '--no-audit', '--cache', '.npm', './sotto-sdk.tgz')
    cpSync(join(modules, '@sotto-edge/sdk/example'), join(project.dir, 'clinic'), { recursive: true })
    cpSync(join(root, 'web/e2e/testdata/sdkpages'), project.dir, { recursive: true, filter: (file) => !file.endsWith('tsconfig.json') })
    mkdirSync(join(modules, '@types'))
    for (const [dir, names] of Object.entries(tools)) for (const name of names) symlinkSync(join(root, dir, 'node_modules', name), join(modules, name))
    const { stdout: key } = await project.run(server.binary, 'ctl', '-data', server.data, 'application-keys', 'create', 'example', ...keyFlags)
    Object.assign(project.env, { SOTTO_URL: server.url, SOTTO_API_KEY: key.trim(), NODE_EXTRA_CA_CERTS: join(server.data, 'tls/cert.pem') })
    return project
  }

  write(name, text) {
    writeFileSync(join(this.dir, name), text)
  }

  run(program, ...args) {
    return promisify(execFile)(program, args, { cwd: this.dir, env: this.env, timeout: 280_000 }).catch((e) => assert.fail(e.message + e.stdout))
  }

  /** Starts a program, waits until it prints a text, and returns its output so far. */
  async start(ready, program, ...args) {
    const child = spawn(program, args, { cwd: this.dir, env: this.env, stdio: ['ignore', 'pipe', 'inherit'] })
    this.children.push({ child, exited: once(child, 'exit') })
    let output = ''
    child.stdout.on('data', (chunk) => { output += chunk })
    await until(`${args} is ready`, () => output.includes(ready) || child.exitCode !== null)
    assert.equal(child.exitCode, null, output)
    return output
  }

  /** Starts the test pages' back end on port 5180, and returns the ID of its room. */
  async startBackEnd() {
    await this.start('Open http', process.execPath, 'pages.mjs')
    return (await (await fetch('http://127.0.0.1:5180/meeting')).json()).room
  }

  async remove() {
    await Promise.all(this.children.map(({ child, exited }) => child.kill('SIGKILL') && exited))
    rmSync(this.dir, { recursive: true })
  }
}
