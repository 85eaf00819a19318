// Drafts by space and thread.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { OutboxEntry } from '../../../lib/messaging/outboxstore';
import { removeQuoteFallback } from '../../../lib/messaging/quote';
import type { Quote } from '../../../lib/messaging/quote';
import type { Space } from '../../../lib/messaging/space';
import { Signal } from '../../../ui/signal';
import { Mentions } from '../mentions';
import { nameOf } from '../people/names';
import { DraftFile } from './draftfile';
import type { FileHost } from './draftfile';
import { nameDraft } from './draftstore';
import type { DraftStore } from './draftstore';

export interface DraftText {
  readonly text: string;
  readonly mentions: Mentions;
}

export interface Draft extends DraftText {
  readonly quote?: Quote;
  /** They continue while another space is open. */
  readonly uploads: readonly DraftFile[];
}

const drafts = new WeakMap<Space, Map<number, Signal<Draft>>>();
const stores = new WeakMap<MessagingClient, DraftStore>();

export function keepDrafts(client: MessagingClient, store: DraftStore): void {
  stores.set(client, store);
}

export function openDraft(client: MessagingClient, space: Space, thread: number): Signal<Draft> {
  const byThread = drafts.get(space) ?? new Map<number, Signal<Draft>>();
  const draft = byThread.get(thread) ?? createDraft(getStore(client), createFileHost(client, space), nameDraft(space.id, thread));
  drafts.set(space, byThread.set(thread, draft));
  return draft;
}

export const hasDrafts = (client: MessagingClient, space: Space): boolean => getStore(client).hasDraftIn(space.id);

/** Moves the text and the quote of a refused message to the start of its draft, without the files. */
export async function returnToDraft(client: MessagingClient, space: Space, { id, thread, content }: OutboxEntry): Promise<void> {
  const draft = openDraft(client, space, thread);
  const current = draft.get();
  const text = current.mentions.decode(removeQuoteFallback(content, space.id).text, (account) => nameOf(client, account));
  draft.set({ ...current, text: [text, current.text].filter(Boolean).join('\n'), quote: current.quote ?? content.quote });
  await client.outbox.discard(id);
}

export function createFileHost(client: MessagingClient, { files }: Space): FileHost {
  return { files, store: getStore(client).files, changed: client.services.changed };
}

function getStore(client: MessagingClient): DraftStore {
  const store = stores.get(client);
  if (!store) throw new Error('messages: the client has no draft store');
  return store;
}

function createDraft(store: DraftStore, host: FileHost, name: string): Signal<Draft> {
  const readDraft = (known: readonly DraftFile[]): Draft => {
    const { text, mentions, quote, files = [] } = store.get(name);
    const uploads = files.map((entry) => known.find((file) => file.entry.id === entry.id) ?? new DraftFile(host, entry));
    for (const file of known) if (!uploads.includes(file)) file.stopUpload();
    return { text, quote, uploads, mentions: new Mentions(mentions) };
  };
  const draft = new Signal(readDraft([]));
  store.watch(name, () => draft.set(readDraft(draft.get().uploads)));
  draft.subscribe(() => {
    const { text, quote, mentions, uploads } = draft.get();
    store.set(name, { text, quote, mentions: mentions.listLabels(), files: uploads.map(({ entry }) => entry) });
  });
  return draft;
}
