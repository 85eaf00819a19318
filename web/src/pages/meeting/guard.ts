// Guarded rooms: what a host decides there before the meeting loses its end-to-end encryption.

import type { Room } from '../../lib/meeting/room';
import type { Action, State } from '../../lib/meeting/state';
import type { Store } from '../../lib/store';
import type { Guard, Knocker } from '../../lib/wire';

const causes = { publishers: 'whip', viewers: 'whep' } as const;

/** Reports whether the room is guarded and its policy allows a fallback that the guard holds back. */
export const isGuarding = ({ guard, encryption }: State): boolean => guard !== null && encryption.policy !== 'off' && encryption.pin === '';

/** Reports whether admitting a waiting client would end the encryption. A host without keys cannot give them to a caller. */
export function causesFallback(s: State, { unencrypted, telephone, connector }: Knocker): boolean {
  return isGuarding(s) && (!!unencrypted || (s.encryption.mode === 'unsupported' && (!!telephone || !!connector)));
}

/** Admits a client without encryption, if the host confirms the fallback. Rejects with a Failure. */
export async function admitUnencrypted(room: Room, { knock, telephone, connector }: Knocker): Promise<void> {
  const cause = telephone ? 'telephone' : connector ? 'whip' : 'client';
  if (!await room.sendConsent.confirmFallback(cause)) return;
  try {
    const { missing } = await room.ask('admit', { knocks: [knock], unencrypted: true });
    if (missing.length > 0) room.sendConsent.cancelFallback(cause);
  } catch (e) {
    room.sendConsent.cancelFallback(cause);
    throw e;
  }
}

/** Allows unencrypted publishers or viewers, and resolves to false if the host does not confirm that. Rejects with a Failure. */
export async function allowUnencrypted(room: Room, store: Store<State, Action>, kind: keyof Guard): Promise<boolean> {
  if (!await room.sendConsent.confirmFallback(causes[kind], Infinity)) return false;
  const { guard } = store.get();
  if (!guard || guard[kind]) return true;
  try {
    await room.ask('guard', { guard: { ...guard, [kind]: true } });
  } catch (e) {
    room.sendConsent.cancelFallback(causes[kind]);
    throw e;
  }
  return true;
}

/** Refuses further unencrypted publishers or viewers. Rejects with a Failure. */
export async function refuseUnencrypted(room: Room, store: Store<State, Action>, kind: keyof Guard): Promise<void> {
  room.sendConsent.cancelFallback(causes[kind]);
  const { guard } = store.get();
  if (guard) await room.ask('guard', { guard: { ...guard, [kind]: false } });
}
