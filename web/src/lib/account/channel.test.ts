// The channel against what the KMS's own tests have recorded, byte for byte.

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { bytes16, concat, fromBase64, hex, Reader, utf8 } from './bytes';
import type { Bytes } from './bytes';
import { derive, finish, kind, open, pad, verifyIdentity } from './channel';
import type { Trust } from './channel';
import { aes256gcm, exportOnly, setupRecipient, setupSender } from './hpke';
import { hybrid, p256 } from './kem';
import { recipient, unhex } from './testing/golden';

const testdata = new URL('../../../../kms/channel/testdata/', import.meta.url);
const read = (name: string) => JSON.parse(readFileSync(new URL(name, testdata), 'utf8'));
const noon = Date.UTC(2026, 0, 2, 12);

interface Golden {
  identityFrame: string; staticPrivateKey: string; ephemeralPrivateKey: string; openFrame: string; acceptFrame: string;
  staticSecret: string; ephemeralSecret: string; binding: string; dataFrames: string[]; texts: string[];
}

/** The certificate of a recorded identity: it stands for a root here. */
function leafOf(frame: Bytes): Bytes {
  const r = new Reader(frame.slice(1));
  r.bytes16();
  r.take(1);
  return r.bytes16();
}

const suites = [{ suite: 1, kem: hybrid, name: 'MLKEM768X25519' }, { suite: 2, kem: p256, name: 'P-256' }];

describe.each(suites)('a recorded session of $name', ({ suite, kem, name }) => {
  const g = read(`session-${name}.json`) as Golden;
  const identity = unhex(g.identityFrame);
  const opening = unhex(g.openFrame);
  const accept = unhex(g.acceptFrame);
  const trust: Trust = { service: 'kms', domain: 'example.org', roots: [leafOf(identity)] };

  // As the KMS: what was sealed to its static key.
  async function opened() {
    const peer = await verifyIdentity(trust, identity, noon);
    const r = new Reader(opening);
    const header = r.take(36);
    const [enc, sealed] = [r.bytes16(), r.bytes16()];
    r.end();
    expect(hex(header.slice(4))).toBe(hex(peer.hash));
    const own = await recipient(suite, unhex(g.staticPrivateKey), peer.keys.get(suite)!);
    const context = await setupRecipient(kem, aes256gcm, own, enc, concat(utf8('sotto kms 1 open\0'), header));
    return { ephemeral: await context.open(sealed), secret: await context.export('sotto kms 1 static', 32) };
  }

  test('is read as the client has read it, and said as it has said it', async () => {
    const { ephemeral, secret } = await opened();
    expect(hex(secret)).toBe(g.staticSecret);
    const session = await finish('kms', kem, await recipient(suite, unhex(g.ephemeralPrivateKey), ephemeral), secret, opening, accept);
    expect(hex(session.binding)).toBe(g.binding);
    expect(hex(await session.seal(utf8(g.texts[0]!)))).toBe(g.dataFrames[0]);
    expect(await session.open(unhex(g.dataFrames[1]!))).toEqual(utf8(g.texts[1]!));
    expect(hex(await session.seal(utf8(g.texts[2]!)))).toBe(g.dataFrames[2]);
    expect(await session.open(unhex(g.dataFrames[3]!))).toEqual(utf8(g.texts[3]!));
  });

  test('does not go on after a frame that is changed, came before, or is missing one', async () => {
    const { ephemeral } = await opened();
    const session = async () => finish('kms', kem, await recipient(suite, unhex(g.ephemeralPrivateKey), ephemeral), unhex(g.staticSecret), opening, accept);
    const [, first = '', , second = ''] = g.dataFrames;
    const bent = unhex(first);
    bent[bent.length - 1]! ^= 1;
    await expect((await session()).open(bent)).rejects.toMatchObject({ code: 'sealed' });
    await expect((await session()).open(unhex(second))).rejects.toMatchObject({ code: 'sealed' });
    const replayed = await session();
    await replayed.open(unhex(first));
    await expect(replayed.open(unhex(first))).rejects.toMatchObject({ code: 'sealed' });
    await expect((await session()).open(unhex(g.dataFrames[0]!))).rejects.toMatchObject({ code: 'sealed' }); // the client's own
  });

  test('is not finished with an answer that is not of the KMS', async () => {
    const { ephemeral } = await opened();
    for (const at of [1, 20, accept.length - 1]) {
      const bent = accept.slice();
      bent[at]! ^= 1;
      const own = await recipient(suite, unhex(g.ephemeralPrivateKey), ephemeral);
      await expect(finish('kms', kem, own, unhex(g.staticSecret), opening, bent), `byte ${at}`).rejects.toThrow();
    }
    const own = await recipient(suite, unhex(g.ephemeralPrivateKey), ephemeral);
    await expect(finish('identity', kem, own, unhex(g.staticSecret), opening, accept)).rejects.toMatchObject({ code: 'untrusted' });
  });

  test('begins with an identity that is certified, for the domain, and in time', async () => {
    await verifyIdentity(trust, identity, noon);
    const others = read(`session-${suites.find((s) => s.name !== name)!.name}.json`) as Golden;
    await expect(verifyIdentity({ ...trust, roots: [leafOf(unhex(others.identityFrame))] }, identity, noon)).rejects.toMatchObject({ code: 'untrusted' });
    await expect(verifyIdentity({ ...trust, roots: [] }, identity, noon)).rejects.toMatchObject({ code: 'untrusted' });
    await expect(verifyIdentity({ ...trust, domain: 'example.com' }, identity, noon)).rejects.toMatchObject({ code: 'untrusted' });
    await expect(verifyIdentity({ ...trust, service: 'identity' }, identity, noon)).rejects.toMatchObject({ code: 'untrusted' });
    await expect(verifyIdentity(trust, identity, noon + 40 * 24 * 3600_000)).rejects.toMatchObject({ code: 'stale' });
    await expect(verifyIdentity(trust, identity, noon + 200 * 24 * 3600_000)).rejects.toMatchObject({ code: 'untrusted' });
    for (const at of [10, 1000]) {
      const bent = identity.slice();
      bent[at]! ^= 1;
      await expect(verifyIdentity(trust, bent, noon), `byte ${at}`).rejects.toThrow();
    }
    for (const length of [0, 1, 5, 1400, identity.length - 1]) await expect(verifyIdentity(trust, identity.slice(0, length), noon)).rejects.toThrow();
  });
});

test('a session that is begun here is accepted by who has the static key, and by nobody else', async () => {
  const own = await p256.generate();
  const peer = { service: 'identity', domain: 'localhost', hash: new Uint8Array(32).fill(7), until: Infinity, keys: new Map([[2, own.publicKey]]) } as const;
  const { frame, finish: done } = await open(peer, 2, p256);
  const r = new Reader(frame);
  const header = r.take(36);
  expect(hex(header.slice(0, 4))).toBe('03010002');
  const context = await setupRecipient(p256, aes256gcm, own, r.bytes16(), concat(utf8('sotto identity 1 open\0'), header));
  const ephemeral = await context.open(r.bytes16());
  r.end();
  const id = new Uint8Array(16).fill(9);
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', frame));
  const { enc, context: fresh } = await setupSender(p256, exportOnly, ephemeral, concat(utf8('sotto identity 1 accept\0'), hash, id));
  const unconfirmed = concat(new Uint8Array([kind.accept]), id, bytes16(enc));
  const keys = await derive('identity', await context.export('sotto identity 1 static', 32), await fresh.export('sotto identity 1 ephemeral', 32), frame, unconfirmed);
  const session = await done(concat(unconfirmed, keys.confirm));
  expect(session.binding).toEqual(keys.binding);
});

test('texts are padded to steps of 256 bytes', () => {
  expect(pad('').length).toBe(0);
  expect(pad('{}').length).toBe(256);
  expect(pad('あ'.repeat(86)).length).toBe(512);
  expect(JSON.parse(new TextDecoder().decode(pad('{"a":1}')))).toEqual({ a: 1 });
  expect(() => fromBase64('*')).toThrow();
});
