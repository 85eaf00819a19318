// Gives a guest one vote in all tabs of the browser. The appliance cannot, because each tab has its
// own rejoin token. Storage names the votes that the browser has cast, without their choices.

import { Failure } from '../../../lib/api';
import type { PollSession } from '../../../lib/meeting/polls';
import { preference, remember } from '../../../lib/settings';

const maxRemembered = 200;

const readVotes = (): string[] => preference('votes').split(' ').filter(Boolean);

/** Exchanges the session's own votes with the other tabs, until the returned function is called. */
export function shareVotes(session: PollSession): () => void {
  const adoptVotes = (): void => void session.adoptVotes(readVotes());
  const unsubscribe = session.store.subscribe(() => {
    const known = readVotes();
    const added = session.listOwnVotes().filter((vote) => !known.includes(vote));
    if (added.length > 0) remember('votes', [...known, ...added].slice(-maxRemembered).join(' '));
  });
  adoptVotes();
  addEventListener('storage', adoptVotes);
  return () => {
    unsubscribe();
    removeEventListener('storage', adoptVotes);
  };
}

/** Refuses a vote while another tab is still sending one for the same poll. */
export async function voteExclusively(poll: string, castVote: () => Promise<void>): Promise<void> {
  const hasLocks = await navigator.locks?.query().catch(() => null); // not where storage is blocked
  if (!hasLocks) return castVote();
  await navigator.locks.request(`sotto-vote ${poll}`, { ifAvailable: true }, (lock) => {
    if (!lock) throw new Failure('poll_closed');
    return castVote();
  });
}
