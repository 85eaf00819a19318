import type { Plugin } from 'vite';

type Replacements = Record<string, readonly (readonly [before: string, after: string])[]>;

// Corrections to ts-mls 1.6.4, by file. src/lib/e2ee/tsmls.test.ts fails without any of them.
const corrections: Replacements = {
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

// Changes that keep the results and save most of the time in a large group.
const optimizations: Replacements = {
  // The secret tree costs six key derivations per leaf in every epoch. Only a PrivateMessage needs it.
  'secretTree.js': [['await scaffoldSecretTree(leafWidth, encryptionSecret, kdf)', '[]']],
  'parentHash.js': [
    // A leaf without a parent hash starts no chain.
    ['!isLeaf(currentIndex) || node === undefined', '!isLeaf(currentIndex) || node === undefined || getParentHash(node) === undefined'],
    ['removeLeaves(tree, parentNode.parent.unmergedLeaves)', 'parentNode.parent.unmergedLeaves.length === 0 ? tree : removeLeaves(tree, parentNode.parent.unmergedLeaves)'],
  ],
  // Keeps the last hash of each position with its inputs, which are public and never modified, so
  // that a commit costs one digest per level.
  'treeHash.js': [
    ['export async function treeHash(', `const lastHashes = [];
async function hashNode(index, encoder, input, h) {
  const inputs = [h, ...Object.values(input)];
  const last = lastHashes[index];
  if (last?.inputs.every((value, i) => value === inputs[i])) return last.hash;
  const hash = await h.digest(encode(encoder)(input));
  lastHashes[index] = { inputs, hash };
  return hash;
}
export async function treeHash(`],
    ['encode(leafNodeHashInputEncoder)({', '({'],
    ['h.digest(input)', 'hashNode(subtreeIndex, leafNodeHashInputEncoder, input, h)'],
    ['h.digest(encode(parentNodeHashInputEncoder)(input))', 'hashNode(subtreeIndex, parentNodeHashInputEncoder, input, h)'],
  ],
};

// Branches that src/lib/e2ee/tsmls.ts never takes. Without them the first load is smaller.
const omissions: Replacements = {
  // suite.ts supplies the KDF.
  'crypto/implementation/default/makeKdfImpl.js': [['import { HkdfSha256, HkdfSha384, HkdfSha512 } from "@hpke/core";', '']],
  // Every commit is a PublicMessage.
  'createCommit.js': [['import { protect } from "./messageProtection.js";', 'const protect = () => { throw new Error("mls: PrivateMessage is not supported"); };']],
  // Commits have only Add and Remove proposals, and no group is resumed.
  'clientState.js': [
    ['if (!isExternalInit) {', 'if (isExternalInit || grouped.reinit.length > 0) throw new ValidationError("Unsupported proposal"); if (true) {'],
    ['if (grouped.reinit.length > 0) {', 'if (false) {'],
    ['if (resumingFromState === undefined)', 'if (true)'],
  ],
};

/** Applies the replacements. The build fails if the code that they replace has changed. */
export function fixTsMls(): Plugin {
  return {
    name: 'fix-ts-mls',
    enforce: 'pre',
    transform(code, id) {
      // @hpke/common imports Node's module where WebCrypto is missing, which an application's bundler would try to resolve.
      if (id.includes('/@hpke/')) return { code: code.replaceAll('import("crypto")', 'Promise.reject(new Error("no WebCrypto"))'), map: null };
      const file = /\/ts-mls\/dist\/src\/([\w/]+\.js)/.exec(id)?.[1] ?? '';
      const replacements = [corrections, optimizations, omissions].flatMap((byFile) => byFile[file] ?? []);
      if (replacements.length === 0) return null;
      for (const [before, after] of replacements) {
        if (code.split(before).length !== 2) this.error(`ts-mls has changed: expected one "${before}"`);
        code = code.replace(before, after);
      }
      return { code, map: null };
    },
  };
}
