import { existsSync } from 'node:fs';
import type { TestContext } from 'vitest';

/**
 * Returns the URL of a file in the directory "shared" beside the checkout. If the file is missing,
 * the test is skipped with the remedy, or fails with CI=true.
 */
export function requireShared(context: TestContext, name: string, remedy: string): URL {
  const url = new URL(`../../../../../shared/${name}`, import.meta.url);
  if (existsSync(url)) return url;
  const reason = `needs ../shared/${name}: ${remedy}`;
  if (process.env['CI'] === 'true') throw new Error(`${reason} (CI=true does not skip)`);
  return context.skip(reason);
}
