// Flattens a history into rows. An item has a stable key and everything that its row needs to know
// about its neighbors, so any slice of the list can be rendered alone.

import type { Message } from '../../../lib/messaging/message';
import type { OutboxEntry } from '../../../lib/messaging/outboxstore';
import { isSource } from '../../../lib/messaging/source';
import type { HistoryState } from './loader';

const continuationMs = 5 * 60_000;
/** In one notice. */
export const maxNamedAccounts = 8;

/** `continued` means that the previous row has the same sender. */
export type HistoryItem = { readonly key: string } & (
  | { readonly type: 'day'; readonly date: Date }
  | { readonly type: 'unread' }
  | { readonly type: 'replies'; readonly count: number }
  | { readonly type: 'notice'; readonly message: Message }
  | { readonly type: 'message'; readonly message: Message; readonly continued: boolean }
  | { readonly type: 'pending'; readonly entry: OutboxEntry; readonly continued: boolean }
);

interface HistoryContent extends Pick<HistoryState, 'messages' | 'root' | 'hasOlder' | 'hasNewer' | 'unread'> {
  /** The signed-in account, and its outbox entries for this history. */
  readonly account: string;
  readonly pending: readonly OutboxEntry[];
}

export const isSameDay = (a: Date, b: Date): boolean => a.getDate() === b.getDate() && a.getMonth() === b.getMonth() && a.getFullYear() === b.getFullYear();

function isContinuation(previous: HistoryItem | undefined, sender: string, time: number): boolean {
  if (previous?.type !== 'message') return previous?.type === 'pending';
  const { message } = previous;
  return message.sender === sender && !isSource(sender) && message.replies === 0 && time - message.created.getTime() < continuationMs;
}

/** Returns null unless both are join notices, and one row can name all their accounts. */
function combineJoins(earlier: Message, later: Message): Message | null {
  const notices = [earlier, later];
  if (notices.some(({ kind, omitted }) => kind !== 'joined' || omitted) || earlier.accounts.length + later.accounts.length > maxNamedAccounts) return null;
  const changedBy = new Map(notices.flatMap((notice) => notice.accounts.map((account) => [account, notice.changedBy?.get(account) ?? notice.sender] as const)));
  return { ...later, accounts: [...changedBy.keys()], changedBy };
}

/** It works backwards, so that loading older messages keeps the keys of the shown rows. */
function mergeJoinNotices(items: readonly HistoryItem[]): HistoryItem[] {
  const merged: HistoryItem[] = [];
  for (const item of [...items].reverse()) {
    const next = merged.at(-1);
    const message = item.type === 'notice' && next?.type === 'notice' && combineJoins(item.message, next.message);
    if (message) merged.pop();
    merged.push(message ? { key: String(message.sequence), type: 'notice', message } : item);
  }
  return merged.reverse();
}

export function listItems({ messages, root, hasOlder, hasNewer, unread, account, pending }: HistoryContent): HistoryItem[] {
  const items: HistoryItem[] = [];
  const addMessage = (message: Message): void => {
    const key = String(message.sequence);
    if (message.kind !== 'text') items.push({ key, type: 'notice', message });
    else items.push({ key, type: 'message', message, continued: isContinuation(items.at(-1), message.sender, message.created.getTime()) });
  };
  if (root && !hasOlder) {
    addMessage(root);
    if (root.replies > 0) items.push({ key: 'replies', type: 'replies', count: root.replies });
  }
  const shown = messages.filter(({ kind }) => kind === 'text' || kind === 'joined' || kind === 'left');
  const firstUnread = shown.find(({ sequence }) => sequence > unread.after && sequence <= unread.until);
  const startsAmongUnread = hasOlder && (messages[0]?.sequence ?? 0) > unread.after + 1;
  let previous = root;
  for (const message of shown) {
    if (!previous || !isSameDay(previous.created, message.created)) items.push({ key: `day ${message.sequence}`, type: 'day', date: message.created });
    if (message === firstUnread && !startsAmongUnread) items.push({ key: 'unread', type: 'unread' });
    addMessage(message);
    previous = message;
  }
  for (const entry of hasNewer ? [] : pending) {
    if (shown.some(({ id, sender }) => id === entry.id && sender === account)) continue; // stored, but not acknowledged yet
    items.push({ key: `pending ${entry.id}`, type: 'pending', entry, continued: isContinuation(items.at(-1), account, Date.now()) });
  }
  return mergeJoinNotices(items);
}
