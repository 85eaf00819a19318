// The records of the offline cache, and their bounds (docs/use/application.md).

import type { ClientSnapshot } from '../messaging/client';
import type { RecentHistory } from '../messaging/fallback';
import type { Message } from '../messaging/message';

export const dayMs = 24 * 3600_000;
export const maxOfflineMs = 30 * dayMs;
export const maxHistories = 100;
export const maxMessages = 100;
export const maxHistoryLength = 256_000;
export const maxMembers = 200;
export const maxPeople = 5000;
export const maxDraftFileBytes = 25 << 20;
export const maxTotalDraftFileBytes = 100 << 20;

/** Begins the names of the records that hold drafts. */
export const draftPrefix = 'draft/';

/** Increase it with an incompatible change. Records of another format are fetched again. */
const format = 1;

/** The encrypted store of one sign-in. An empty text stands for no record. */
export interface Records {
  listNames(prefix: string): Promise<string[]>;
  read(name: string): Promise<string>;
  write(name: string, text: string): Promise<void>;
}

export interface BlobRecords extends Records {
  readBlob(name: string): Promise<Blob | null>;
  writeBlob(name: string, content: Blob): Promise<void>;
}

export interface IndexRecord extends ClientSnapshot { readonly savedAt: number }

/** Identifies a state of a space's messages. A restored appliance reuses versions, but not times. */
export interface Stamp { readonly version: number; readonly expired: number; readonly updatedAt: number }

export interface HistoryRecord extends RecentHistory, Stamp { readonly fetchedAt: number }

type StoredMessage = ReturnType<typeof encodeMessage>;

function encodeMessage({ created, reactions, changedBy, ...rest }: Message) {
  return { ...rest, created: created.getTime(), reactions: [...reactions], changedBy: changedBy && [...changedBy] };
}

function decodeMessage({ created, reactions, changedBy, ...rest }: StoredMessage): Message {
  return { ...rest, created: new Date(created), reactions: new Map(reactions), ...(changedBy ? { changedBy: new Map(changedBy) } : {}) };
}

export const encodeRecord = (value: object): string => JSON.stringify({ format, value });

/** The text is authenticated, so only a release of this client can have written it. */
export function decodeRecord<T>(text: string): T | null {
  const stored = JSON.parse(text || '{}') as { format?: number; value: T };
  return stored.format === format ? stored.value : null;
}

export function encodeHistory(record: HistoryRecord): string {
  return encodeRecord({ ...record, messages: record.messages.map(encodeMessage) });
}

export function decodeHistory(text: string): HistoryRecord | null {
  const stored = decodeRecord<Omit<HistoryRecord, 'messages'> & { messages: StoredMessage[] }>(text);
  return stored && { ...stored, messages: stored.messages.map(decodeMessage) };
}

export const isSameStamp = (a: Stamp, b: Stamp): boolean => a.version === b.version && a.expired === b.expired && a.updatedAt === b.updatedAt;

/** Adds new messages, and replaces changed ones. */
export function mergeChanges(record: HistoryRecord, changes: readonly Message[]): HistoryRecord {
  const all = [...record.messages, ...changes].filter(({ sequence }) => sequence > record.floor).sort((a, b) => a.sequence - b.sequence || a.version - b.version);
  return { ...record, messages: all.filter(({ sequence }, i) => all[i + 1]?.sequence !== sequence) };
}

/** Drops the oldest messages until the rest is within the bounds and the retention period, where 0 means none. */
export function trimHistory(record: HistoryRecord, retentionDays: number): HistoryRecord {
  const { messages } = record;
  const cutoff = retentionDays > 0 ? Date.now() - retentionDays * dayMs : -Infinity;
  let length = 0;
  const lastDropped = messages.findLast((message, i) => {
    length += JSON.stringify(encodeMessage(message)).length;
    return messages.length - i > maxMessages || length > maxHistoryLength || message.created.getTime() < cutoff;
  });
  return lastDropped ? { ...record, floor: lastDropped.sequence, messages: messages.filter(({ sequence }) => sequence > lastDropped.sequence) } : record;
}

/** Returns the accounts whose names a view of the messages shows. */
export function listAccounts({ messages }: RecentHistory): string[] {
  const accounts = messages.flatMap((m) => [m.sender, ...m.content?.mentions ?? m.accounts, ...m.changedBy?.values() ?? [], ...[...m.reactions.values()].flat()]);
  return [...new Set(accounts)].filter((account) => account && !account.endsWith('.invalid'));
}
