// Tracks which elements the server lacks, and which of its entries a write may replace.

import type { Outgoing } from './channel';
import { createId, isPartId } from './element';
import { maxContentBytes, measureContent } from './replica';
import type { Replica } from './replica';

const entryOverhead = 700; // so that a batch has fewer than 64 entries
const [maxStored, maxAttempted] = [12, 4];

/** IDs of entries that the local state of an element includes. */
interface Lineage {
  stored: string[];
  /** Own writes without a reply. */
  attempted: string[];
  /** The entry that equals the state, or empty. Reusing it lets the server detect a repetition. */
  current: string;
}

const appendId = (ids: readonly string[], id: string, max: number): string[] => [...ids.filter((other) => other !== id), id].slice(-max);

export class Outbox {
  private readonly lineages = new Map<string, Lineage>();
  private readonly unsent = new Set<string>();

  get isEmpty(): boolean {
    return this.unsent.size === 0;
  }

  isUnsent(element: string): boolean {
    return this.unsent.has(element);
  }

  /** Returns the entries that the local state includes. */
  listIncluded(element: string): string[] {
    const { stored, attempted } = this.getLineage(element);
    return [...stored, ...attempted];
  }

  resendElement(element: string): void {
    this.unsent.add(element);
  }

  noteEdited(element: string, isDeleted: boolean): void {
    const lineage = this.getLineage(element);
    lineage.current = '';
    if (isDeleted && lineage.stored.length + lineage.attempted.length === 0) this.unsent.delete(element);
    else this.unsent.add(element);
  }

  noteMerged(element: string, id: string, isComplete: boolean): void {
    const lineage = this.getLineage(element);
    lineage.stored = appendId(lineage.stored, id, maxStored);
    lineage.current = isComplete ? id : '';
    if (isComplete) this.unsent.delete(element);
  }

  noteStored({ id, element, replaces }: Outgoing): void {
    const lineage = this.getLineage(element);
    lineage.stored = appendId(lineage.stored.filter((other) => !replaces.includes(other)), id, maxStored);
    lineage.attempted = [];
    if (lineage.current === id) this.unsent.delete(element);
  }

  noteRefused({ id, element }: Outgoing): void {
    const lineage = this.getLineage(element);
    lineage.attempted = lineage.attempted.filter((other) => other !== id);
  }

  /** Each client starts at a random element, so that they share the work. */
  resendAll(): void {
    const elements = [...this.lineages.keys()];
    for (const element of [...elements.slice(Math.random() * elements.length), ...elements]) this.unsent.add(element);
  }

  /**
   * Deletions go first and alone, because a full whiteboard accepts them. The data of images goes last, so
   * that neither its size nor its refusal delays a stroke. An oversized element is left out.
   */
  takeBatch(replica: Replica): Outgoing[] {
    for (const matches of [(id: string) => !replica.getFields(id), (id: string) => !isPartId(id), isPartId]) {
      const batch = this.fillBatch(replica, [...this.unsent].filter(matches));
      if (batch.length > 0) return batch;
    }
    return [];
  }

  private fillBatch(replica: Replica, elements: Iterable<string>): Outgoing[] {
    const batch: Outgoing[] = [];
    let total = 0;
    for (const element of elements) {
      const content = replica.encodeContent(element);
      const bytes = measureContent(content);
      if (bytes > maxContentBytes) continue;
      if (total + bytes > maxContentBytes) break;
      total += bytes + entryOverhead;
      const lineage = this.getLineage(element);
      const id = (lineage.current ||= createId());
      batch.push({ id, element, content, replaces: this.listIncluded(element).filter((other) => other !== id) });
      lineage.attempted = appendId(lineage.attempted, id, maxAttempted);
    }
    return batch;
  }

  private getLineage(element: string): Lineage {
    const lineage = this.lineages.get(element) ?? { stored: [], attempted: [], current: '' };
    this.lineages.set(element, lineage);
    return lineage;
  }
}
