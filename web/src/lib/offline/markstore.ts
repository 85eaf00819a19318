// Keeps read marks in the offline cache until the appliance has confirmed them. A record is never
// changed: a tab writes a new one and deletes those that it covers, so tabs cannot undo each other.

import { mergeMarks } from '../messaging/unread';
import type { Mark, Marks, PendingMarks } from '../messaging/unread';
import { decodeRecord, encodeRecord } from './records';
import type { Records } from './records';

const prefix = 'marks/';
/** A working connection confirms a mark sooner, so that nothing is written. */
const patienceMs = 500;

export class MarkStore implements PendingMarks {
  private readonly records: Records;
  private readonly isConnected: () => boolean;
  private readonly marks = new Map<string, Marks>();
  /** The records that `marks` covers, by space. */
  private readonly names = new Map<string, string[]>();
  private readonly timers = new Map<string, ReturnType<typeof setTimeout>>();

  constructor(records: Records, isConnected: () => boolean) {
    this.records = records;
    this.isConnected = isConnected;
  }

  async load(): Promise<void> {
    await Promise.all((await this.records.listNames(prefix).catch(() => [])).map(async (name) => {
      const stored = decodeRecord<[number, Mark][]>(await this.records.read(name).catch(() => '')) ?? [];
      const space = name.split('/')[1] ?? '';
      const marks = new Map(this.get(space));
      for (const [thread, mark] of stored) marks.set(thread, mergeMarks(marks.get(thread), mark));
      this.marks.set(space, marks);
      this.names.set(space, [...this.names.get(space) ?? [], name]);
    }));
  }

  get(space: string): Marks {
    return this.marks.get(space) ?? new Map();
  }

  set(space: string, marks: Marks): void {
    this.marks.set(space, marks);
    const save = (): void => void this.replaceRecords(space).catch(() => undefined); // this page still sends the marks
    if (marks.size === 0 || !this.isConnected()) save();
    else if (!this.timers.has(space)) this.timers.set(space, setTimeout(save, patienceMs));
  }

  /** Deletes the marks of the spaces that match. */
  discard(matches: (space: string) => boolean): void {
    for (const space of this.marks.keys()) if (matches(space)) this.set(space, new Map());
  }

  private async replaceRecords(space: string): Promise<void> {
    clearTimeout(this.timers.get(space));
    this.timers.delete(space);
    const marks = [...this.get(space)];
    const covered = this.names.get(space) ?? [];
    if (marks.length > 0) {
      const name = `${prefix}${space}/${crypto.randomUUID()}`;
      this.names.set(space, [...covered, name]);
      await this.records.write(name, encodeRecord(marks));
    }
    const current = this.names.get(space) ?? [];
    this.names.set(space, current.filter((name) => !covered.includes(name)));
    await Promise.all(current.filter((name) => covered.includes(name)).map((name) => this.records.write(name, '')));
  }
}
