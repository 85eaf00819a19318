import { readFileSync } from 'node:fs';
import type { Plugin } from 'vite';
import { applyPatch } from './vite.patch.ts';

const readFile = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

/** Gives the bundler ts-mls with ts-mls.patch applied. Throws unless the whole patch applies exactly. */
export function fixTsMls(): Plugin {
  const patched = applyPatch(readFile('ts-mls.patch'), (file) => readFile(`node_modules/ts-mls/${file}`));
  return {
    name: 'fix-ts-mls',
    enforce: 'pre',
    transform(original, id) {
      // @hpke/common imports Node's module where WebCrypto is missing, which an application's bundler would try to resolve.
      if (id.includes('/@hpke/')) return { code: original.replaceAll('import("crypto")', 'Promise.reject(new Error("no WebCrypto"))'), map: null };
      const code = patched.get(/\/node_modules\/ts-mls\/([^?]+)/.exec(id)?.[1] ?? '');
      return code === undefined ? null : { code, map: null };
    },
  };
}
