// The MLS working group's vectors for cipher suite 1, on the patched ts-mls and the browser's primitives.
import { readFileSync } from 'node:fs';
import type { MLSMessage } from 'ts-mls';
import { joinGroup, makePskIndex } from 'ts-mls/clientState.js';
import { acceptAll } from 'ts-mls/incomingMessageAction.js';
import { verifyLeafNodeSignature, verifyLeafNodeSignatureKeyPackage } from 'ts-mls/leafNode.js';
import { decodeMlsMessage } from 'ts-mls/message.js';
import { verifyParentHashes } from 'ts-mls/parentHash.js';
import { processMessage } from 'ts-mls/processMessages.js';
import { decodeRatchetTree, resolution } from 'ts-mls/ratchetTree.js';
import { treeHash } from 'ts-mls/treeHash.js';
import { toNodeIndex } from 'ts-mls/treemath.js';
import { expect, test } from 'vitest';
import type { TestContext } from 'vitest';
import { hex, toBase64 } from '../account/bytes';
import { requireShared } from '../testing/require';
import { decodeHex } from './sframe/bytes';
import { loadSuite } from './suite';

const suite = await loadSuite();

function readVectors<T>(context: TestContext, name: string): T[] {
  const file = requireShared(context, `vectors/mls/${name}.json`, 'copy it from the directory test-vectors of github.com/mlswg/mls-implementations');
  const vectors = (JSON.parse(readFileSync(file, 'utf8')) as (T & { cipher_suite: number })[]).filter((vector) => vector.cipher_suite === 1);
  expect(vectors.length).toBeGreaterThan(0);
  return vectors;
}

const decode = <F extends MLSMessage['wireformat']>(text: string) => decodeMlsMessage(decodeHex(text), 0)![0] as MLSMessage & { wireformat: F };
const decodeTree = (text: string) => decodeRatchetTree(decodeHex(text), 0)![0];

test('tree-validation', async (context) => {
  for (const vector of readVectors<{ tree: string; group_id: string; tree_hashes: string[]; resolutions: number[][] }>(context, 'tree-validation')) {
    const tree = decodeTree(vector.tree);
    expect(await verifyParentHashes(tree, suite.hash)).toBe(true);
    for (const [i, hash] of vector.tree_hashes.entries()) {
      expect(hex(await treeHash(tree, toNodeIndex(i), suite.hash))).toBe(hash);
      expect(resolution(tree, toNodeIndex(i))).toEqual(vector.resolutions[i]);
      const node = tree[i];
      if (node?.nodeType !== 'leaf') continue;
      expect(await (node.leaf.leafNodeSource === 'key_package'
        ? verifyLeafNodeSignatureKeyPackage(node.leaf, suite.signature)
        : verifyLeafNodeSignature(node.leaf, decodeHex(vector.group_id), i / 2, suite.signature))).toBe(true);
    }
  }
}, 120_000);

interface PassiveClient {
  external_psks: { psk_id: string; psk: string }[];
  key_package: string; signature_priv: string; encryption_priv: string; init_priv: string;
  welcome: string; ratchet_tree: string | null; initial_epoch_authenticator: string;
  epochs: { proposals: string[]; commit: string; epoch_authenticator: string }[];
}

for (const name of ['passive-client-welcome', 'passive-client-handling-commit', 'passive-client-random']) {
  test(name, async (context) => {
    for (const vector of readVectors<PassiveClient>(context, name)) {
      const psks = Object.fromEntries(vector.external_psks.map(({ psk_id: id, psk }) => [toBase64(decodeHex(id)), decodeHex(psk)]));
      const keys = { initPrivateKey: decodeHex(vector.init_priv), hpkePrivateKey: decodeHex(vector.encryption_priv), signaturePrivateKey: decodeHex(vector.signature_priv) };
      let state = await joinGroup(decode<'mls_welcome'>(vector.welcome).welcome, decode<'mls_key_package'>(vector.key_package).keyPackage, keys,
        makePskIndex(undefined, psks), suite, vector.ratchet_tree ? decodeTree(vector.ratchet_tree) : undefined);
      expect(hex(state.keySchedule.epochAuthenticator)).toBe(vector.initial_epoch_authenticator);
      for (const epoch of vector.epochs) {
        for (const message of [...epoch.proposals, epoch.commit]) {
          state = (await processMessage(decode<'mls_public_message'>(message), state, makePskIndex(state, psks), acceptAll, suite)).newState;
        }
        expect(hex(state.keySchedule.epochAuthenticator)).toBe(epoch.epoch_authenticator);
      }
    }
  }, 600_000);
}
