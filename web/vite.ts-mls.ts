import type { Plugin } from 'vite';

// Corrections to ts-mls 1.6.4, by file. src/e2ee/tsmls.test.ts fails without any of them.
const corrections: Record<string, readonly (readonly [before: string, after: string])[]> = {
  // Valid Welcomes are refused: all parent nodes above an unmerged leaf must have equal lists of
  // unmerged leaves. RFC 9420 §12.4.3.1 requires that the leaf is a non-blank descendant of the
  // node and that each non-blank node between the two lists it.
  'clientState.js': [
    ['!== "leaf" && !dp.includes(toNodeIndex(i))', '!== "leaf" || !dp.includes(toNodeIndex(i))'],
    ['for (const parentIdx of dp) {', 'for (const parentIdx of dp.slice(0, dp.indexOf(toNodeIndex(i)))) {'],
    ['!arraysEqual(dpNode.parent.unmergedLeaves, n.parent.unmergedLeaves)', '!dpNode.parent.unmergedLeaves.includes(unmergedLeaf)'],
  ],
  // A commit that removes the last other member has an empty path and gets the all-zero commit
  // secret, so the removed member can compute the next epoch. No member receives this secret.
  'createCommit.js': [
    [
      'const commitSecret = lastPathSecret === undefined\n        ? new Uint8Array(cipherSuite.kdf.size)',
      'const commitSecret = lastPathSecret === undefined\n        ? (updatePath ? cipherSuite.rng.randomBytes(cipherSuite.kdf.size) : new Uint8Array(cipherSuite.kdf.size))',
    ],
  ],
  // A path secret is derived for the root even if it is not on the filtered direct path, which
  // gives another commit secret than RFC 9420 §7.4 and §12.4.1 do.
  'pathSecrets.js': [
    ['const nextSecret = await', 'const nextSecret = tree[nextIndex] === undefined ? pathSecrets[currentIndex] : await'],
  ],
};

/** Applies the corrections. The build fails if the code that they replace has changed. */
export function fixTsMls(): Plugin {
  return {
    name: 'fix-ts-mls',
    enforce: 'pre',
    // @hpke/common imports Node's module where WebCrypto is missing; a stub would become a chunk.
    resolveId: (id, importer) => (id === 'crypto' && importer?.includes('/@hpke/') ? { id, external: true } : null),
    transform(code, id) {
      const replacements = corrections[/\/ts-mls\/dist\/src\/(\w+\.js)/.exec(id)?.[1] ?? ''];
      if (!replacements) return null;
      for (const [before, after] of replacements) {
        if (code.split(before).length !== 2) this.error(`ts-mls has changed: expected one "${before}"`);
        code = code.replace(before, after);
      }
      return { code, map: null };
    },
  };
}
