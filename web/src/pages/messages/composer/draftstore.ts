// Keeps drafts in the offline cache, and equal in all tabs.

import type { Quote } from '../../../lib/messaging/quote';
import { draftPrefix as prefix } from '../../../lib/offline/records';
import type { BlobRecords } from '../../../lib/offline/records';
import { confirmUnload } from '../../../lib/unload';
import { FileStore } from './filestore';
import type { FileEntry } from './filestore';

/** Browsers hold it across releases, so a change must read the earlier form. */
export interface StoredDraft {
  readonly text: string;
  readonly quote?: Quote;
  readonly files?: readonly FileEntry[];
  readonly mentions: readonly (readonly [label: string, account: string])[];
}

const emptyDraft: StoredDraft = { text: '', mentions: [] };

export const nameDraft = (space: string, thread: number): string => `${prefix}${space}/${thread}`;

export class DraftStore {
  readonly files: FileStore;
  private readonly records: BlobRecords;
  private readonly tabs = new BroadcastChannel('sotto-drafts');
  private readonly encoded = new Map<string, string>();
  private readonly listeners = new Map<string, () => void>();
  private readonly writing = new Set<string>();
  private readonly failed = new Set<string>();

  constructor(records: BlobRecords, signal: AbortSignal) {
    this.records = records;
    this.files = new FileStore(records);
    this.tabs.onmessage = ({ data }: MessageEvent<string>) => void this.loadDraft(data);
    signal.addEventListener('abort', () => this.tabs.close());
    addEventListener('beforeunload', (e) => { if (this.failed.size > 0) confirmUnload(e); }, { signal });
  }

  /** Also deletes the files that a closing page has left without a draft. */
  async load(): Promise<void> {
    const [ids, names] = await Promise.all([this.files.listIds(), this.records.listNames(prefix).catch(() => null)]);
    await Promise.all((names ?? []).map((name) => this.loadDraft(name)));
    if (!names?.every((name) => this.encoded.has(name))) return;
    const used = names.flatMap((name) => this.get(name).files ?? []);
    for (const id of ids) if (!used.some((file) => file.id === id)) void this.files.deleteFile(id);
  }

  get(name: string): StoredDraft {
    const encoded = this.encoded.get(name);
    return encoded ? JSON.parse(encoded) as StoredDraft : emptyDraft;
  }

  set(name: string, draft: StoredDraft): void {
    const encoded = draft.text || draft.quote || draft.files?.length ? JSON.stringify(draft) : '';
    if (encoded === (this.encoded.get(name) ?? '')) return;
    this.encoded.set(name, encoded);
    if (!this.writing.has(name)) void this.writeDraft(name);
  }

  hasDraftIn(space: string): boolean {
    return [...this.encoded].some(([name, encoded]) => encoded && name.startsWith(`${prefix}${space}/`));
  }

  /** Sets the function that is called when another tab has changed a draft. */
  watch(name: string, listener: () => void): void {
    this.listeners.set(name, listener);
  }

  /** Deletes the drafts of the spaces that match. */
  discard(matches: (space: string) => boolean): void {
    for (const name of this.encoded.keys()) {
      if (!matches(name.split('/')[1] ?? '')) continue;
      for (const { id } of this.get(name).files ?? []) void this.files.deleteFile(id);
      this.set(name, emptyDraft);
    }
  }

  private async loadDraft(name: string): Promise<void> {
    const encoded = await this.records.read(name).catch(() => null);
    if (encoded === null || this.writing.has(name)) return; // this tab's write is the later one
    this.encoded.set(name, encoded);
    this.listeners.get(name)?.();
  }

  // Writes without delay, because a page cannot finish a write while it unloads.
  private async writeDraft(name: string): Promise<void> {
    this.writing.add(name);
    this.failed.delete(name);
    try {
      for (let written; written !== this.encoded.get(name);) {
        written = this.encoded.get(name);
        await this.records.write(name, written ?? '');
      }
      this.tabs.postMessage(name);
    } catch {
      if (this.encoded.get(name)) this.failed.add(name);
    }
    this.writing.delete(name);
  }
}
