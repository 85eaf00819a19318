import { expect, test } from 'vitest';
import type { MessageRecord } from './discovery';
import { countMessages, foldStates } from './discoverystates';

const state = (sequence: number, version: number, more: Partial<MessageRecord>): MessageRecord =>
  ({ space: 's', sequence, version, kind: 'text', sender: 'u_a@example.org', created: '2026-01-01T00:00:00Z', ...more });

test('reactions add no row, while an edit and a deletion keep the earlier content', () => {
  const replaced = '2026-01-02T00:00:00Z';
  const records = [
    state(1, 1, { text: 'deal', replaced }), state(1, 2, { text: 'deal', replaced, reactions: { '👍': ['u_b'] } }), state(1, 3, { text: 'deal', reactions: { '🎉': ['u_b'] } }),
    state(2, 4, { text: 'deal', replaced }), state(2, 5, { text: 'no deal', revision: 1, replaced }), state(2, 6, { revision: 1, deletedBy: 'policy' }),
    state(2, 7, { space: 'other', revision: 1 }),
    state(3, 8, { whiteboard: 'w', deletedBy: 'u_a', replaced }), state(3, 9, { deletedBy: 'u_a' }),
  ];
  expect(foldStates(records).map(({ version }) => version)).toEqual([3, 4, 5, 6, 7, 8, 9]);
  expect(countMessages(records)).toBe(4);
});
