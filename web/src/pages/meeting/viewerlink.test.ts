import { expect, test } from 'vitest';
import type { State } from '../../lib/meeting/state';
import type { Participant } from '../../lib/wire';
import { findLinkClosure, hasSharedViewerLink } from './viewerlink';

const createState = (people: Partial<Participant>[], rest = {}): State =>
  ({ room: 'room', people, encryption: { mode: 'off', keyHolders: [] }, ...rest }) as unknown as State;

test('an unencrypted audience counts as a shared link in a tab that has not copied it', () => {
  const people = [{ id: 'p_ann' }, { id: 'p_viewers', broadcast: true }];
  expect(hasSharedViewerLink(createState(people))).toBe(true);
  expect(hasSharedViewerLink(createState(people.slice(0, 1)))).toBe(false);
  expect(hasSharedViewerLink(createState(people, { application: true }))).toBe(false);
});

test('the closure of an unencrypted link is found', () => {
  expect(findLinkClosure(createState([{ id: 'p_ann' }, { id: 'p_viewers', broadcast: true, closedBy: 'removal' }]))).toBe('removal');
});
