// Undo and redo of the user's own changes. Yjs's UndoManager would keep deleted content in the state.

import type { Fields } from './element';
import type { Replica } from './replica';

const maxSteps = 200;

/** Fields that include `kind` create an element, and null deletes it. */
export type Change = readonly [id: string, fields: Fields | null];

interface Applied { readonly id: string; readonly before: Fields | null; readonly after: Fields | null }

export class History {
  private readonly replica: Replica;
  private readonly done: Applied[][] = [];
  private readonly undone: Applied[][] = [];
  private group = '';

  constructor(replica: Replica) {
    this.replica = replica;
  }

  get canUndo(): boolean {
    return this.done.length > 0;
  }

  get canRedo(): boolean {
    return this.undone.length > 0;
  }

  /** Consecutive calls with the same group are undone together. */
  applyChanges(changes: readonly Change[], group = ''): void {
    const step = changes.flatMap((change) => this.applyChange(change));
    if (step.length === 0) return;
    this.done.push(group && group === this.group ? [...this.done.pop() ?? [], ...step] : step);
    if (this.done.length > maxSteps) this.done.shift();
    this.group = group;
    this.undone.length = 0;
  }

  undo(): void {
    this.revertStep(this.done, this.undone);
  }

  redo(): void {
    this.revertStep(this.undone, this.done);
  }

  private applyChange([id, after]: Change): Applied[] {
    const before = this.replica.getFields(id);
    if (!before && !after?.['kind']) return []; // another user has deleted it
    this.replica.writeFields(id, after);
    return [{ id, before, after }];
  }

  // A field that another user has changed since keeps its value.
  private revertStep(from: Applied[][], to: Applied[][]): void {
    this.group = '';
    const step = from.pop()?.reverse().flatMap(({ id, before, after }) => {
      if (!before || !after) return this.applyChange([id, before]);
      const current = this.replica.getFields(id);
      const names = Object.keys(after).filter((name) => String(current?.[name]) === String(after[name]));
      return this.applyChange([id, Object.fromEntries(names.map((name) => [name, before[name]]))]);
    });
    if (step?.length) to.push(step);
  }
}
