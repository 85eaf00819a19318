// A legal hold preserves each state of a message, and eDiscovery returns them one after the other.

import type { MessageRecord } from './discovery';

export const isSameMessage = (a: MessageRecord, b: MessageRecord | undefined): boolean => a.space === b?.space && a.sequence === b.sequence;

const describeContent = (record: MessageRecord): string => JSON.stringify({ ...record, version: undefined, replaced: undefined, reactions: undefined });

/** Omits each state that differs from the next one only in its reactions. */
export function foldStates(records: readonly MessageRecord[]): MessageRecord[] {
  return records.filter((record, index) => {
    const next = records[index + 1];
    return !next || !isSameMessage(record, next) || describeContent(record) !== describeContent(next);
  });
}

export const countMessages = (records: readonly MessageRecord[]): number => records.filter((record, index) => !isSameMessage(record, records[index - 1])).length;
