// Tells apart the senders of a meeting's chat who have similar names.

import { useMemo, useState } from 'preact/hooks';
import type { ChatLine, State } from '../../../lib/meeting/state';
import { Namesakes } from '../../../lib/namesakes';
import { findIdentity } from '../encryption/identity';

/** Returns a function that finds the verified address or the badge of a sender, or '' if the name is enough. */
export function useQualifiers(state: State): (line: ChatLine) => string {
  const [labels] = useState(() => new Map<string, string>()); // by participant, also after a departure
  return useMemo(() => {
    const names = new Namesakes();
    for (const { id, name } of [...state.people, ...state.chat.map((line) => ({ id: line.from, name: line.name }))]) {
      const identity = findIdentity(state, id);
      if (identity) labels.set(id, identity.email || identity.summary);
      names.add(labels.get(id) ?? '', name);
    }
    return ({ from, name }) => (names.isAmbiguous(name) ? labels.get(from) ?? '' : '');
  }, [state.chat, state.people.length, state.encryption.members]);
}
