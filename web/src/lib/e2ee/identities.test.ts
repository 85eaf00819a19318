import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { proveLeaf, verifyLeaf } from '../account/attestation';
import type { LeafBinding } from '../account/attestation';
import { base64url, fromBase64, sha256, utf8 } from '../account/bytes';
import { newDevice } from '../account/device';
import type { Device } from '../account/device';
import { Failure } from '../api';
import { Identities } from './identities';
import type { LeafIdentity } from './mls';

const { subtle } = crypto;
const room = 'room-a';
const verified = { state: 'verified', name: 'Alice', email: 'alice@example.org', organization: 'example.org' };
const unverified = { state: 'unverified' };
const minutes = (n: number) => n * 60_000;

beforeEach(() => vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'], now: Date.UTC(2030, 0, 1) }));
afterEach(() => vi.useRealTimers());

async function newSigner() {
  const { privateKey, publicKey } = await subtle.generateKey('Ed25519', true, ['sign', 'verify']) as CryptoKeyPair;
  return {
    key: new Uint8Array(await subtle.exportKey('raw', publicKey)),
    async attest({ jwk }: Device, expiresInMs = minutes(15), kind = 'sa1') {
      const jkt = base64url(await sha256(utf8(JSON.stringify(jwk, ['crv', 'kty', 'x', 'y']))));
      const claims = { name: 'Alice', email: 'alice@example.org', org: 'example.org', jkt, exp: (Date.now() + expiresInMs) / 1000 };
      const signed = `${kind}.${base64url(utf8(JSON.stringify(claims)))}`;
      return `${signed}.${base64url(new Uint8Array(await subtle.sign('Ed25519', privateKey, utf8(signed))))}`;
    },
  };
}

const leafOf = ({ participant, signatureKey }: LeafBinding, identity?: unknown): LeafIdentity =>
  ({ credential: utf8(JSON.stringify({ participant, name: 'Alice', identity })), signatureKey });

/** A client that is alone in the meeting, or that finds `present` there. */
async function setUp(present: readonly string[] = []) {
  const [signer, device] = await Promise.all([newSigner(), newDevice()]);
  const service = { keys: [signer.key], clockOffsetMs: 0, failure: '', requests: 0 };
  let notify = () => {};
  const identities = new Identities({
    prove: async () => null,
    async fetchIssuer() {
      service.requests++;
      if (service.failure) throw new Failure(service.failure);
      return { service: { domain: 'example.org', fingerprint: 'f', basis: 'account' }, keys: service.keys, clockOffsetMs: service.clockOffsetMs };
    },
  }, room, () => notify());
  identities.noteRoster(['me', ...present]);
  identities.noteLeaves([]);
  const alice: LeafBinding = { room, participant: 'p1', signatureKey: new Uint8Array(32).fill(1) };
  const identityOf = (participant: string) => identities.describe({ participant, name: '' }).identity;
  const settled = () => new Promise<void>((resolve) => { notify = resolve; });
  const check = async (leaf: LeafBinding, proof: unknown) => {
    identities.noteLeaves([leafOf(leaf, proof)]);
    expect(identityOf(leaf.participant)).toEqual({ state: 'checking' });
    await settled();
    return identityOf(leaf.participant);
  };
  return { signer, device, service, identities, alice, identityOf, settled, check };
}

test('a valid proof is verified once, and a guest causes no request', async () => {
  const { signer, device, service, identities, alice, identityOf, check } = await setUp();
  identities.noteLeaves([leafOf({ ...alice, participant: 'guest' })]);
  expect([identityOf('guest'), service.requests]).toEqual([undefined, 0]);
  const proof = await proveLeaf(device, await signer.attest(device), alice);
  expect(await check(alice, proof)).toEqual(verified);
  vi.advanceTimersByTime(minutes(60));
  identities.noteLeaves([leafOf(alice, proof)]);
  expect([identityOf('p1'), service.requests]).toEqual([verified, 1]);
});

test('the proof that the Go client produces is verified', async () => {
  const { issuerKey, leaf, proof, claims } = JSON.parse(readFileSync(new URL('../../../../internal/auth/attestation/testdata/proof.json', import.meta.url), 'utf8'));
  expect(await verifyLeaf(proof, { ...leaf, signatureKey: fromBase64(leaf.signatureKey) }, [fromBase64(issuerKey)])).toEqual(claims);
});

test('a P-256 device key is verified', async () => {
  const { signer, alice, check } = await setUp();
  const pair = await subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign', 'verify']);
  const { x = '', y = '' } = await subtle.exportKey('jwk', pair.publicKey);
  const device: Device = { key: pair.privateKey, jwk: { kty: 'EC', crv: 'P-256', x, y } };
  expect(await check(alice, await proveLeaf(device, await signer.attest(device), alice))).toEqual(verified);
});

test('a proof is not valid in another leaf, for another participant or in another room', async () => {
  const { signer, device, alice, check } = await setUp();
  const attestation = await signer.attest(device);
  const proof = await proveLeaf(device, attestation, alice);
  expect(await check(alice, proof)).toEqual(verified);
  expect(await check({ ...alice, signatureKey: new Uint8Array(32).fill(2) }, proof)).toEqual(unverified);
  expect(await check({ ...alice, participant: 'p2' }, proof)).toEqual(unverified);
  expect(await check(alice, await proveLeaf(device, attestation, { ...alice, room: 'room-b' }))).toEqual(unverified);
});

test('a proof needs an attestation of its device key by the trusted service', async () => {
  const { signer, device, alice, check } = await setUp();
  const attestations = [await signer.attest(await newDevice()), await (await newSigner()).attest(device), await signer.attest(device, minutes(15), 'st1')];
  for (const [i, attestation] of attestations.entries()) {
    const leaf = { ...alice, participant: `p${i}` };
    expect(await check(leaf, await proveLeaf(device, attestation, leaf)), `case ${i}`).toEqual(unverified);
  }
});

test('a malformed proof is unverified', async () => {
  const { signer, device, alice, check } = await setUp();
  const proof = await proveLeaf(device, await signer.attest(device), alice);
  const malformed = [null, 7, 'sa1', [], {}, { ...proof, key: null }, { ...proof, signature: '*' }, { ...proof, attestation: `${proof.attestation}.` }];
  for (const [i, value] of malformed.entries()) {
    expect(await check({ ...alice, signatureKey: new Uint8Array(32).fill(i + 2) }, value), `case ${i}`).toEqual(unverified);
  }
});

test.each([
  { name: 'expired before the participant joined', present: [], expiresIn: -1000, offset: 0, want: unverified },
  { name: 'expired by the service\'s clock only', present: [], expiresIn: minutes(15), offset: minutes(16), want: unverified },
  { name: 'expired by the local clock only', present: [], expiresIn: -minutes(30), offset: -minutes(40), want: verified },
  { name: 'of an earlier participant, expired for two hours', present: ['p1'], expiresIn: -minutes(120), offset: 0, want: verified },
  { name: 'of an earlier participant, expired for over a day', present: ['p1'], expiresIn: -minutes(25 * 60), offset: 0, want: unverified },
])('an attestation $name', async ({ present, expiresIn, offset, want }) => {
  const { signer, device, service, alice, check } = await setUp(present);
  service.clockOffsetMs = offset;
  expect(await check(alice, await proveLeaf(device, await signer.attest(device, expiresIn), alice))).toEqual(want);
});

test('a member is verified when the service returns, also after the attestation has expired', async () => {
  const { signer, device, service, identities, alice, identityOf, settled, check } = await setUp();
  service.failure = 'network';
  expect(await check(alice, await proveLeaf(device, await signer.attest(device), alice))).toEqual(unverified);
  expect(identities.service).toBe('unreachable');
  service.failure = '';
  const retried = settled();
  vi.advanceTimersByTime(minutes(20));
  await retried;
  expect([identityOf('p1'), identities.service]).toMatchObject([verified, { domain: 'example.org' }]);
});

test('the keys are fetched again for an attestation by a new signing key', async () => {
  const { signer, device, service, alice, check } = await setUp();
  expect(await check(alice, await proveLeaf(device, await signer.attest(device), alice))).toEqual(verified);
  vi.advanceTimersByTime(1000);
  const next = await newSigner();
  service.keys = [next.key];
  const leaf = { ...alice, participant: 'p2' };
  expect(await check(leaf, await proveLeaf(device, await next.attest(device), leaf))).toEqual(verified);
});
