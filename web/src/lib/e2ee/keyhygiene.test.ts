import type { CiphersuiteImpl, ClientState } from 'ts-mls';
import { joinGroup } from 'ts-mls/clientState.js';
import { createCommit } from 'ts-mls/createCommit.js';
import { generateKeyPackage } from 'ts-mls/keyPackage.js';
import { defaultLifetime } from 'ts-mls/lifetime.js';
import { decodeMlsMessage, encodeMlsMessage } from 'ts-mls/message.js';
import { processPublicMessage } from 'ts-mls/processMessages.js';
import { emptyPskIndex } from 'ts-mls/pskIndex.js';
import { expect, test } from 'vitest';
import { base64url, hex, utf8 } from '../account/bytes';
import { Membership } from './membership';
import type { Applicant, MlsEpoch } from './mls';
import { loadSuite } from './suite';
import { loadMls } from './tsmls';

const mls = await loadMls();
const suite = await loadSuite();
const newApplicant = (name: string) => mls.newApplicant(async () => utf8(name));
const stateOf = (epoch: MlsEpoch) => (epoch as unknown as { state: ClientState }).state;
const privateKeysOf = (epoch: MlsEpoch) => Object.values(stateOf(epoch).privatePath.privateKeys);
const isZero = (bytes: Uint8Array) => bytes.every((byte) => byte === 0);

const newMembership = (participant: string) => new Membership(mls, 'room', { participant, name: participant }, {
  pin: () => '', mayAdd: () => true, refusedImpostor() {}, prove: async () => null,
});

test('the memory of a member and recorded traffic yield no earlier epoch', async () => {
  const [ann, ben] = [newMembership('ann'), newMembership('ben')];
  await ann.apply();
  const first = await ann.commit({ type: 'e2eeTask', task: 1, epoch: 1, create: true, remove: [], keep: [], add: [{ participant: 'ben', keyPackage: await ben.apply() }] });
  const { lastApplicant } = ben as unknown as { lastApplicant: Applicant };
  (await lastApplicant.join(first.welcome!)).erase(); // the control: the Welcome opens until Ben has joined
  await ann.applyCommit(1, base64url(first.commit));
  const epochs = [(await ben.applyWelcome(1, base64url(first.welcome!))).mls];
  for (let epoch = 2; epoch <= 6; epoch++) {
    const { commit } = await (epoch === 4 ? ben : ann).commit({ type: 'e2eeTask', task: epoch, epoch, remove: [], keep: ['ann', 'ben'], add: [] });
    await ann.applyCommit(epoch, base64url(commit));
    epochs.push((await ben.applyCommit(epoch, base64url(commit))).mls);
  }

  await expect(lastApplicant.join(first.welcome!)).rejects.toThrow();
  const current = epochs.pop()!;
  for (const old of epochs) expect([...privateKeysOf(old), ...Object.values(stateOf(old).keySchedule) as Uint8Array[]].every(isZero)).toBe(true);
  expect(privateKeysOf(current).map(isZero)).toEqual([false, false]);
  expect(hex(current.authenticator)).toBe(hex(ann.current!.mls.authenticator));

  await ben.apply();
  expect(privateKeysOf(current).every(isZero)).toBe(true);
});

test('the private key of a node that a removal blanks is dropped', async () => {
  const [b, c] = await Promise.all(['b', 'c'].map(newApplicant));
  const added = await (await (await newApplicant('a')).createGroup(utf8('group'))).commit([], [b!.keyPackage, c!.keyPackage]);
  const { next: updated } = await added.next.commit([], []);
  expect(Object.keys(stateOf(updated).privatePath.privateKeys)).toEqual(['0', '1', '3']);
  const { next: withoutB } = await updated.commit([1], []);
  expect(Object.keys(stateOf(withoutB).privatePath.privateKeys)).toEqual(['0', '3']);
});

// Its UpdatePath is consistent in everything but the public keys, which belong to no path secret.
async function commitWithWrongKeys(committer: MlsEpoch, removed: number, keyPackage: Uint8Array) {
  const cipherSuite: CiphersuiteImpl = { ...suite, hpke: { ...suite.hpke, deriveKeyPair: () => suite.hpke.generateKeyPair() } };
  const [message] = decodeMlsMessage(keyPackage, 0)!;
  if (message.wireformat !== 'mls_key_package') throw new Error('not a KeyPackage');
  return createCommit({ state: stateOf(committer), cipherSuite }, {
    extraProposals: [{ proposalType: 'remove', remove: { removed } }, { proposalType: 'add', add: { keyPackage: message.keyPackage } }],
    wireAsPublicMessage: true, ratchetTreeExtension: true,
  });
}

async function createGroupOfThree(): Promise<[MlsEpoch, MlsEpoch]> {
  const [b, c] = await Promise.all(['b', 'c'].map(newApplicant));
  const { next, welcome } = await (await (await newApplicant('a')).createGroup(utf8('group'))).commit([], [b!.keyPackage, c!.keyPackage]);
  return [next, await b!.join(welcome!)];
}

test('a commit whose path secret does not match its UpdatePath is refused', async () => {
  const [a, b] = await createGroupOfThree();
  const { commit } = await commitWithWrongKeys(a, 2, (await newApplicant('d')).keyPackage);
  if (commit.wireformat !== 'mls_public_message') throw new Error('not a PublicMessage');
  await processPublicMessage(stateOf(b), commit.publicMessage, emptyPskIndex, suite); // the control: nothing else is wrong with it
  await expect(b.process(encodeMlsMessage(commit))).rejects.toThrow('a path secret does not match');
  const honest = await a.commit([2], []);
  expect(hex((await b.process(honest.commit)).authenticator)).toBe(hex(honest.next.authenticator));
});

test('a Welcome whose path secret does not match the tree is refused', async () => {
  const [a] = await createGroupOfThree();
  const capabilities = { versions: ['mls10' as const], ciphersuites: [suite.name], extensions: [], proposals: [], credentials: ['basic' as const] };
  const { publicPackage, privatePackage } = await generateKeyPackage({ credentialType: 'basic', identity: utf8('x') }, capabilities, defaultLifetime, [], suite);
  const control = await commitWithWrongKeys(a, 2, encodeMlsMessage({ version: 'mls10', wireformat: 'mls_key_package', keyPackage: publicPackage }));
  await joinGroup(control.welcome!, publicPackage, privatePackage, emptyPskIndex, suite); // nothing else is wrong with such a Welcome

  const d = await newApplicant('d');
  const { welcome } = await commitWithWrongKeys(a, 2, d.keyPackage);
  await expect(d.join(encodeMlsMessage({ version: 'mls10', wireformat: 'mls_welcome', welcome: welcome! }))).rejects.toThrow('a path secret does not match');
});
