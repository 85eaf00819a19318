import { existsSync } from 'node:fs';
import type { TestContext } from 'vitest';

const shared = new URL('../../../../../shared/', import.meta.url);

/**
 * Returns the URL of a file in the directory "shared" beside the checkout. In a checkout without any
 * vectors the test is skipped with the remedy, and if only this file is missing it fails.
 */
export function requireShared(context: TestContext, name: string, remedy: string): URL {
  const url = new URL(name, shared);
  if (existsSync(url)) return url;
  const reason = `needs ../shared/${name}: ${remedy}`;
  if (existsSync(new URL('vectors', shared))) throw new Error(reason);
  return context.skip(reason);
}
