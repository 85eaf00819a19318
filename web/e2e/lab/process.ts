// Watches child processes for crashes.
import { spawn } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { basename } from 'node:path';

/** The first line of a race report, a panic or a fatal error, as in test/lab/crash_linux.go. */
const crashPattern = /WARNING: DATA RACE|http2?: panic serving|(^|\bline"?[=:]")(panic|fatal error): /m;
const maxReportLength = 8 << 10;

/** The faults that have failed no test yet. A report is read late, so that it has the whole stack trace. */
const pendingFaults: (() => string)[] = [];

const takeReports = (): string => pendingFaults.splice(0).map((readReport) => readReport()).join('\n');

/** Fails the next wait or stop. It also fails the file, because a test may catch that error or not wait again. */
export function reportFault(readReport: () => string): void {
  pendingFaults.push(readReport);
  process.once('exit', () => {
    console.error(`lab: ${readReport()}`);
    process.exitCode = 1;
  });
}

export function throwPendingFaults(): void {
  if (pendingFaults.length > 0) throw new Error(takeReports());
}

/** Starts a Go program as `spawn` does, but always with a pipe as its standard error, on which a crash fails the test. */
export function spawnWatched(program: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
  const { stdio = 'pipe' } = options;
  const [stdin, stdout] = Array.isArray(stdio) ? stdio : [stdio, stdio];
  const child = spawn(program, args, { ...options, stdio: [stdin, stdout, 'pipe'] });
  let openLine = '';
  let report = '';
  child.stderr?.on('data', (data: Buffer) => {
    const text = openLine + data.toString();
    if (report) {
      report = (report + text).slice(0, maxReportLength);
      return;
    }
    const start = text.search(crashPattern);
    openLine = start < 0 ? text.slice(text.lastIndexOf('\n') + 1) : '';
    if (start < 0) return;
    report = text.slice(start);
    reportFault(() => `${basename(program)} ${args[0] ?? ''} reported a crash or a data race:\n${report}`);
  });
  return child;
}
