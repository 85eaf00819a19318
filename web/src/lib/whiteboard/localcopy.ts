// Keeps elements in the browser's encrypted storage, one record each, so that they survive a reload.

import type { Records } from '../offline/records';
import type { Fields } from './element';
import type { Outbox } from './outbox';
import type { Replica } from './replica';

const saveDelayMs = 150; // so that storing does not compete with sending

export interface CopyOptions {
  readonly records: Records;
  readonly prefix: string;
  /** Also keep what the server has, because it may lose it. */
  readonly keepsSent: boolean;
}

/** Browsers hold it across releases, so a change must read the earlier form. */
interface StoredElement { readonly content: Fields; readonly included: readonly string[] }

export class LocalCopy {
  private readonly options: CopyOptions;
  private readonly replica: Replica;
  private readonly outbox: Outbox;
  private readonly stored = new Set<string>();
  private readonly changed = new Set<string>();
  private readonly failed = new Set<string>();
  private isSaving = false;
  private isErased = false;

  constructor(options: CopyOptions, replica: Replica, outbox: Outbox) {
    this.options = options;
    this.replica = replica;
    this.outbox = outbox;
  }

  get isCurrent(): boolean {
    return !this.isSaving && this.failed.size === 0;
  }

  /** The elements count as unsent until a read finds them. A damaged record is skipped. */
  async restoreElements(): Promise<void> {
    const { records, prefix } = this.options;
    const names = await records.listNames(prefix).catch(() => []);
    const texts = await Promise.all(names.map((name) => records.read(name).catch(() => '')));
    await Promise.allSettled(names.map(async (name, i) => {
      const [id, { content, included }] = [name.slice(prefix.length), JSON.parse(texts[i]!) as StoredElement];
      this.replica.mergeContent(id, content);
      for (const entry of included) this.outbox.noteMerged(id, entry, false);
      this.outbox.noteEdited(id, false);
      this.stored.add(id);
    }));
  }

  noteChanged(id: string): void {
    this.changed.add(id);
    if (this.isSaving) return;
    this.isSaving = true;
    setTimeout(() => void this.saveChanges(), saveDelayMs);
  }

  eraseElements(): void {
    this.isErased = true;
    for (const id of this.stored) this.noteChanged(id);
  }

  private async saveChanges(): Promise<void> {
    for (const id of this.changed) {
      this.changed.delete(id);
      await this.saveElement(id).then(() => this.failed.delete(id), () => this.failed.add(id));
    }
    this.isSaving = false;
  }

  private async saveElement(id: string): Promise<void> {
    const { records, prefix, keepsSent } = this.options;
    if (!this.isErased && (keepsSent || this.outbox.isUnsent(id))) {
      this.stored.add(id);
      await records.write(prefix + id, JSON.stringify({ content: this.replica.encodeContent(id), included: this.outbox.listIncluded(id) } satisfies StoredElement));
    } else if (this.stored.delete(id)) {
      await records.write(prefix + id, '');
    }
  }
}
