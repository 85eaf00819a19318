import { expect, test } from 'vitest';
import type { State } from '../../../lib/meeting/state';
import { describeConnectorProblem } from './connector';

test('readers are told while the connector lacks the keys', () => {
  const describeFor = (mode: string, members: object[]) =>
    describeConnectorProblem({ people: [{ id: 'c', connector: 'captions', connected: true }], encryption: { mode, members } } as unknown as State);
  expect(describeFor('encrypted', [])).toContain('keys');
  expect([describeFor('encrypted', [{ participant: 'c' }]), describeFor('fallback', [])]).toEqual([undefined, undefined]);
});
