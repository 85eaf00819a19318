import type { State } from './state';

/** Whether a participant saves the chat to the space of a call, which the meeting then shows. */
export const isArchived = (s: State): boolean => s.encryption.pin !== 'zero-trust' && !s.breakout && s.people.some((p) => p.archivesSince);
