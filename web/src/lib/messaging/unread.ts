// The unread messages of a space: the appliance's summary, and the messages that have arrived since.

import type * as wire from './wire';

/** What the read state needs to know of another member's message. */
export interface Arrival {
  readonly sequence: number;
  readonly version: number;
  readonly thread: number;
  readonly mention: boolean;
  /** Also set for a notice, which is never unread. */
  readonly deleted: boolean;
}

/** A change of a thread's read state. */
export interface Mark {
  readonly read: number;
  readonly mentions: readonly number[];
  /** The space's last message at that moment. A restored appliance reuses sequence numbers, but not times. */
  readonly latest: { readonly sequence: number; readonly createdAt: number };
}

/** By thread. */
export type Marks = ReadonlyMap<number, Mark>;

/** Keeps the unconfirmed marks of each space across reloads. */
export interface PendingMarks {
  get(space: string): Marks;
  set(space: string, marks: Marks): void;
}

const maxMarkedMentions = 200;

export function mergeMarks(earlier: Mark | undefined, mark: Mark): Mark {
  return {
    read: Math.max(mark.read, earlier?.read ?? 0),
    mentions: [...new Set([...earlier?.mentions ?? [], ...mark.mentions])].slice(-maxMarkedMentions),
    latest: earlier && earlier.latest.sequence >= mark.latest.sequence ? earlier.latest : mark.latest,
  };
}

/** A bot's state, and one that an earlier release stored, have one position. All their unread messages count as thread 0. */
export function readSummary({ unread, read, sequence, mentioned }: wire.Space): wire.Unread {
  return unread ?? {
    threads: sequence > read ? [{ thread: 0, first: read + 1, last: sequence, count: sequence - read }] : [],
    mentions: mentioned > read ? [{ thread: 0, sequence: mentioned }] : [],
  };
}

/**
 * Returns the state after marks that have read exactly the messages since `state`, as in a space that
 * the user is watching. Returns null if only the appliance can tell.
 */
export function predictState(state: wire.Space, arrivals: readonly Arrival[], marks: Marks): wire.Space | null {
  const isNextAndRead = ({ sequence, version, thread }: Arrival, i: number): boolean =>
    sequence === state.sequence + i + 1 && version === state.version + i + 1 && sequence <= (marks.get(thread)?.read ?? 0);
  const last = arrivals.at(-1);
  if (!last || !state.unread || state.unread.threads.some(({ thread }) => marks.has(thread)) || !arrivals.every(isNextAndRead)) return null;
  return { ...state, sequence: last.sequence, version: last.version };
}

/** Applies later messages, and the marks that the appliance has not confirmed, to a state's summary. */
export function computeUnread(state: wire.Space, arrivals: Iterable<Arrival>, marks: Marks): wire.Unread {
  const summary = readSummary(state);
  const threads = new Map(summary.threads.map((entry) => [entry.thread, entry]));
  const mentions = new Map(summary.mentions.map((entry) => [entry.sequence, entry]));
  for (const [thread, { read }] of marks) {
    const entry = threads.get(thread);
    if (entry && read < entry.last) threads.set(thread, { ...entry, first: Math.max(entry.first, read + 1) });
    else threads.delete(thread);
  }
  for (const { sequence, thread, mention, deleted } of arrivals) {
    if (!mention) mentions.delete(sequence);
    if (deleted || sequence <= Math.max(state.sequence, marks.get(thread)?.read ?? 0)) continue;
    const { first = sequence, last = sequence, count = 0 } = threads.get(thread) ?? {};
    threads.set(thread, { thread, first: Math.min(first, sequence), last: Math.max(last, sequence), count: count + 1 });
    if (mention) mentions.set(sequence, { thread, sequence });
  }
  const isUnread = ({ thread, sequence }: wire.UnreadMention): boolean => {
    const mark = marks.get(thread);
    return !mark || (sequence > mark.read && !mark.mentions.includes(sequence));
  };
  return {
    ...summary,
    threads: [...threads.values()].sort((a, b) => b.last - a.last),
    mentions: [...mentions.values()].filter(isUnread).sort((a, b) => b.sequence - a.sequence),
  };
}
