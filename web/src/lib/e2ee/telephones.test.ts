import { expect, it } from 'vitest';
import { utf8 } from '../account/bytes';
import { parseMember } from './format';
import type { GroupMember } from './status';
import { TelephoneConsents } from './telephones';

const caller = (participant: string, admission: string, admittedBy = 'ann', key = 'k'): GroupMember => ({ participant, name: '+1', connector: { kind: 'telephone', admittedBy, key, admission } });

it('adds one connector for the caller that the user admitted', () => {
  const consents = new TelephoneConsents('ann');
  expect(consents.admit(caller('p1', 'k1'), 0)).toBe(false);
  consents.grant('k1', 0, 1000);
  expect(consents.admit(caller('p1', 'k2'), 1)).toBe(false);
  expect(consents.admit(caller('p1', 'k1', 'ben'), 1)).toBe(false);
  expect(consents.admit(caller('p1', 'k1'), 1)).toBe(true);
  consents.grant('k1', 2, 1000);
  consents.cancel('k1');
  expect(consents.admit(caller('p2', 'k1'), 3)).toBe(false);
  expect(consents.admit(caller('p1', 'k1', 'ann', 'another key'), 3)).toBe(false);
  expect(consents.admit(caller('p1', 'k1'), 3_600_000)).toBe(true);
  consents.noteLeft('p1');
  expect(consents.admit(caller('p1', 'k1'), 4)).toBe(false);
});

it('adds no telephone in place of the encoder that the user admitted', () => {
  const consents = new TelephoneConsents('ann');
  consents.grant('k1', 0, 1000, 'streaming');
  expect(consents.admit(caller('p1', 'k1'), 1)).toBe(false);
  expect(consents.admit({ participant: 'p1', name: 'OBS', connector: { kind: 'streaming', admittedBy: 'ann', key: 'k', admission: 'k1' } }, 1)).toBe(true);
});

it('adds none after the consent has expired or the call has failed', () => {
  const consents = new TelephoneConsents('ann');
  consents.grant('late', 0, 1000);
  consents.grant('busy', 0, 1000);
  consents.cancel('busy');
  expect(consents.admit(caller('p1', 'late'), 1001)).toBe(false);
  expect(consents.admit(caller('p1', 'busy'), 1)).toBe(false);
});

it('tells telephones from other connectors by their kind alone', () => {
  const parse = (fields: object) => parseMember({ credential: utf8(JSON.stringify({ participant: 'p', name: '', admittedBy: 'ann', ...fields })), signatureKey: new Uint8Array(1) });
  expect(parse({ connector: 'recorder', admission: 'k1' }).connector?.admission).toBeUndefined();
  expect(parse({ connector: 'telephone', admission: 'k1' }).connector?.admission).toBe('k1');
  expect(parse({ connector: 'telephone' }).connector?.admission).toBe('');
});

it('adds a resumed call only with its own key, and for a minute after it has left the group', () => {
  const consents = new TelephoneConsents('ann');
  consents.noteEpoch([caller('p1', 'k1'), caller('p9', 'k9', 'ben', 'other')], 0);
  consents.noteEpoch([], 600_000);
  consents.noteEpoch([], 630_000);
  expect(consents.admit(caller('p2', 'k1', 'ann', 'other'), 630_000)).toBe(false);
  expect(consents.admit(caller('p2', 'k1', 'ben'), 630_000)).toBe(false);
  expect(consents.admit(caller('p2', 'k1'), 660_000)).toBe(true);
  expect(consents.admit(caller('p2', 'k1'), 660_001)).toBe(false);
});
