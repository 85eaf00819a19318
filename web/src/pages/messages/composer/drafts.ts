// Drafts by space and thread. Their text is stored; their uploads last as long as the page.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Quote } from '../../../lib/messaging/quote';
import type { Space } from '../../../lib/messaging/space';
import type { Upload } from '../../../lib/messaging/upload';
import { Signal } from '../../../ui/signal';
import { Mentions } from '../mentions';
import { nameDraft } from './draftstore';
import type { DraftStore } from './draftstore';

export interface DraftText {
  readonly text: string;
  readonly mentions: Mentions;
}

export interface Draft extends DraftText {
  readonly quote?: Quote;
  /** They continue while another space is open. */
  readonly uploads: readonly Upload[];
}

const drafts = new WeakMap<Space, Map<number, Signal<Draft>>>();
let store: DraftStore | undefined;

/** Uses a store for the client's drafts, and deletes those of the spaces that the account has left. */
export function keepDrafts(client: MessagingClient, opened: DraftStore): void {
  store = opened;
  client.on('left', (space) => opened.discard((id) => id === space.id));
  const unsubscribe = client.on('change', () => {
    if (!client.isListed) return;
    unsubscribe();
    opened.discard((id) => !client.getSpace(id));
  });
}

export function openDraft(space: Space, thread: number): Signal<Draft> {
  const byThread = drafts.get(space) ?? new Map<number, Signal<Draft>>();
  const draft = byThread.get(thread) ?? createDraft(store, nameDraft(space.id, thread));
  drafts.set(space, byThread.set(thread, draft));
  return draft;
}

function createDraft(source: DraftStore | undefined, name: string): Signal<Draft> {
  const readText = (): Omit<Draft, 'uploads'> => {
    const { text = '', mentions = [], quote } = source?.get(name) ?? {};
    return { text, quote, mentions: new Mentions(mentions) };
  };
  const draft = new Signal<Draft>({ ...readText(), uploads: [] });
  source?.watch(name, () => draft.set({ ...draft.get(), ...readText() }));
  draft.subscribe(() => source?.set(name, { text: draft.get().text, quote: draft.get().quote, mentions: draft.get().mentions.listLabels() }));
  return draft;
}
