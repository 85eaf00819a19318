import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fromBase64 } from './bytes';
import { certified } from './certificate';

// TestBrowserChains in kms/channel checks that each verdict in this file is that of crypto/x509.
const { now, cases } = JSON.parse(readFileSync(new URL('testing/chains.json', import.meta.url), 'utf8')) as {
  now: string;
  cases: { name: string; trusted: boolean; chain: string[]; roots: string[] }[];
};

test.each(cases)('$name: the verdict is that of Go ($trusted)', async ({ trusted, chain, roots }) => {
  const leaf = await certified(chain.map(fromBase64), roots.map(fromBase64), Date.parse(now)).catch(() => null);
  expect(leaf?.names.includes('example.org') ?? false).toBe(trusted);
});
