import { describe, expect, it } from 'vitest';
import { base64url, fromBase64, utf8 } from '../account/bytes';
import { ConnectorConsent } from './connectors';
import { newGroupId } from './format';
import { Membership } from './membership';
import type { GroupMember, Pin } from './status';
import { loadMls } from './tsmls';

const recorder = (participant: string, admittedBy = 'ann', key = 'k'): GroupMember => ({ participant, name: 'Recorder', connector: { kind: 'recorder', admittedBy, key } });

describe('consent', () => {
  it('admits one connector for one request', () => {
    const consent = new ConnectorConsent('ann', 'recorder');
    expect(consent.admit(recorder('r1'), 0)).toBe(false);
    consent.grant(0);
    expect(consent.admit(recorder('r1', 'ben'), 1)).toBe(false);
    expect(consent.admit({ participant: 'r1', name: 'Recorder' }, 1)).toBe(false);
    expect(consent.admit({ participant: 'r1', name: 'Recorder', connector: { kind: 'invented', admittedBy: 'ann', key: 'k' } }, 1)).toBe(false);
    expect(consent.admit(recorder('r1'), 1)).toBe(true);
    expect(consent.admit(recorder('r2'), 2)).toBe(false);
    expect(consent.admit(recorder('r1', 'ann', 'another key'), 2)).toBe(false);
    expect(consent.admit(recorder('r1'), 3_600_000)).toBe(true);
    consent.noteLeft('r1');
    expect(consent.admit(recorder('r1'), 3_600_000)).toBe(false);
  });

  it('passes to one replacement of the admitted connector', () => {
    const consent = new ConnectorConsent('ann', 'recorder');
    consent.noteLeft('r0', true);
    expect(consent.admit(recorder('r1'), performance.now())).toBe(false);
    consent.grant(0);
    expect(consent.admit(recorder('r1'), 1)).toBe(true);
    consent.noteLeft('r1', true);
    expect(consent.admit(recorder('r2', 'ann', 'another key'), performance.now() + 90_000)).toBe(true);
    expect(consent.admit(recorder('r3'), performance.now())).toBe(false);
  });

  it('expires if no connector claims it', () => {
    const consent = new ConnectorConsent('ann', 'recorder');
    consent.grant(0);
    expect(consent.admit(recorder('r1'), 31_000)).toBe(false);
  });
});

/** Ann, whose client checks nothing, adds a connector. Resolves to Ben's view of the result. */
async function addConnector(pin: Pin, admittedBy: string) {
  const mls = await loadMls();
  const join = (participant: string) =>
    new Membership(mls, 'room', { participant, name: participant }, { pin: () => pin, mayAdd: () => true, prove: async () => null, refusedImpostor() {} });
  const [ann, ben] = [join('ann'), join('ben')];
  await ann.apply();
  const first = await ann.commit({ type: 'e2eeTask', task: 1, epoch: 1, create: true, remove: [], keep: [], add: [{ participant: 'ben', keyPackage: await ben.apply() }] });
  await ben.applyWelcome(1, base64url(first.welcome ?? fromBase64('')));
  const connector = await mls.newApplicant(async () => utf8(JSON.stringify({ participant: 'r', name: 'Recorder', connector: 'recorder', admittedBy })));
  const { commit } = await first.next.commit([], [connector.keyPackage]);
  return ben.applyCommit(2, base64url(commit));
}

describe('a member', () => {
  it('learns which host added a connector', async () => {
    expect((await addConnector('required', 'ann')).members.get(2)?.connector?.admittedBy).toBe('ann');
  });

  it('refuses a connector that names another member than its committer', async () => {
    await expect(addConnector('required', 'ben')).rejects.toMatchObject({ kind: 'connector' });
  });

  it('refuses a connector in a Zero-Trust group', async () => {
    await expect(addConnector('zero-trust', 'ann')).rejects.toMatchObject({ kind: 'downgrade' });
  });
});

describe('a host', () => {
  async function meet() {
    const mls = await loadMls();
    const ann = new Membership(mls, 'room', { participant: 'ann', name: 'Ann' }, { pin: () => '', mayAdd: () => true, prove: async () => null, refusedImpostor() {} });
    const connector = await mls.newApplicant(async () => utf8(JSON.stringify({ participant: 'r', name: 'Recorder', connector: 'recorder', admittedBy: 'ann' })));
    return { ann, connector, keyPackage: await ann.apply() };
  }

  it('enters an epoch with the connector that it added', async () => {
    const { ann, connector } = await meet();
    const add = [{ participant: 'r', keyPackage: base64url(connector.keyPackage) }];
    const { commit } = await ann.commit({ type: 'e2eeTask', task: 1, epoch: 1, create: true, remove: [], keep: [], add });
    expect((await ann.applyCommit(1, base64url(commit))).members.size).toBe(2);
  });

  it('refuses a Welcome with a connector that falsely names it', async () => {
    const { ann, connector, keyPackage } = await meet();
    const group = await connector.createGroup(newGroupId({ room: 'room', pin: '', epochOffset: 0 }));
    const { welcome } = await group.commit([], [fromBase64(keyPackage)]);
    await expect(ann.applyWelcome(1, base64url(welcome ?? fromBase64('')))).rejects.toMatchObject({ kind: 'connector' });
  });
});
