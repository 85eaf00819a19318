// Runs a browser test against shell scripts in place of the server.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

function runTest(script: string, steps: string): { status: number | null; stdout: string } {
  const directory = mkdtempSync(join(tmpdir(), 'sotto-lab-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [binary, file] = [join(directory, 'sotto'), join(directory, 'a.test.mjs')];
  writeFileSync(binary, `#!/bin/sh
    mkdir -p "$5/admin"; echo '{}' >"$5/node.json"; echo token >"$5/admin/token"
    trap 'exit 0' TERM
    ${script}
    echo msg=serving >&2
    while :; do sleep 0.02; done`, { mode: 0o755 });
  writeFileSync(file, `
    import { test } from 'node:test'
    import { Server, until } from ${JSON.stringify(join(import.meta.dirname, 'index.ts'))}
    test('a', async (t) => {
      const server = new Server('', { binary: ${JSON.stringify(binary)} })
      t.after(() => server.stop().catch(() => {}))
      await server.start()
      const signal = (name) => process.kill(server.child.pid, name)
      ${steps}
    })`);
  return spawnSync(process.execPath, ['--test', file], { encoding: 'utf8', env: { ...process.env, TMPDIR: directory } });
}

const waitForever = "signal('SIGUSR1'); await until('nothing', () => false, 1e6)";

test.each([
  ['a clean stop', '', ''],
  ['a kill and a restart', '', 'await server.kill(); await server.start(); await server.restart()'],
  ['a log line about a panic', `echo 'level=INFO msg="no panic: all is well"' >&2`, ''],
])('%s passes', (_name, script, steps) => {
  expect(runTest(script, steps).status).toBe(0);
});

test.each([
  ['a panic in two writes', `trap "printf pan >&2; sleep 0.1; echo 'ic: nil map' >&2" USR1`, waitForever, 'panic: nil map'],
  ['the panic of a service', `trap "echo 'process=kms line=\\"panic: nil map\\"' >&2" USR1`, waitForever, 'panic: nil map'],
  ['a recovered panic of a handler', `trap "echo 'http2: panic serving' >&2" USR1`, waitForever, 'http2: panic serving'],
  ['an exit that nobody asked for', '', "signal('SIGTERM'); await server.gone", 'the server ended with 0'],
  ['a bad status at the stop, even if the test catches the error', "trap 'exit 3' TERM", '', 'the server ended with 3'],
])('%s fails', (_name, script, steps, report) => {
  expect(runTest(script, steps)).toMatchObject({ status: 1, stdout: expect.stringContaining(report) });
});
