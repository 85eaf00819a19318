import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter } from 'vitest/node';

const results = { passed: 'pass', failed: 'fail', pending: 'fail', skipped: 'skip' };

/** Appends the result of each test to the file in SOTTO_RESULTS, in the format of bin/test-results.tsv. */
export const resultsReporter: Reporter = {
  onTestCaseResult(test) {
    const path = process.env['SOTTO_RESULTS'];
    if (!path) return;
    const result = test.result();
    const reason = result.state === 'skipped' ? (result.note ?? 'no reason given') : '';
    const fields = [results[result.state], relative('..', test.module.moduleId), test.fullName, reason, String((test.diagnostic()?.duration ?? 0) / 1000)];
    appendFileSync(path, `${fields.map((field) => field.replace(/\s+/g, ' ')).join('\t')}\n`);
  },
};
