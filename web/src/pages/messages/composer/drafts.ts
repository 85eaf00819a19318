// Drafts by space and thread. They last as long as the client, and are never stored.

import type { Space } from '../../../lib/messaging/space';
import type { Upload } from '../../../lib/messaging/upload';
import { Signal } from '../../../ui/signal';
import { Mentions } from '../mentions';

export interface DraftText {
  readonly text: string;
  readonly mentions: Mentions;
}

export interface Draft extends DraftText {
  /** They continue while another space is open. */
  readonly uploads: readonly Upload[];
}

const drafts = new WeakMap<Space, Map<number, Signal<Draft>>>();

export function openDraft(space: Space, thread: number): Signal<Draft> {
  const byThread = drafts.get(space) ?? new Map<number, Signal<Draft>>();
  const draft = byThread.get(thread) ?? new Signal<Draft>({ text: '', mentions: new Mentions(), uploads: [] });
  drafts.set(space, byThread.set(thread, draft));
  return draft;
}
