// Merges logs that are each read newest first, page by page.

export interface Positioned {
  readonly at: string;
  /** The cursor of the entries that follow this one in its log. */
  readonly cursor: string;
}

/** A page may be empty although `next` is not, because a server bounds the records that one request scans. */
export type ReadPage<Entry> = (cursor: string, limit: number) => Promise<{ entries: Entry[]; next: string }>;

/** The cursor of each log that has more entries. */
export type Cursors = Readonly<Record<string, string>>;

export interface MergedPage<Entry> {
  readonly entries: Entry[];
  readonly next: Cursors | undefined;
  /** The error of each log that could not be read. The next page tries it again. */
  readonly failures: ReadonlyMap<string, unknown>;
}

export async function readMerged<Entry extends Positioned>(
  logs: Readonly<Record<string, ReadPage<Entry>>>, cursors: Cursors | undefined, limit: number, signal?: AbortSignal,
): Promise<MergedPage<Entry>> {
  const failures = new Map<string, unknown>();
  const readers = Object.entries(logs).filter(([name]) => !cursors || name in cursors)
    .map(([name, read]) => ({ name, read, buffer: [] as Entry[], position: cursors?.[name] ?? '', next: (cursors?.[name] ?? '') as string | undefined }));
  const fill = async (reader: (typeof readers)[number]): Promise<void> => {
    while (reader.buffer.length === 0 && reader.next !== undefined) {
      signal?.throwIfAborted();
      reader.position = reader.next;
      const page = await reader.read(reader.next, limit + 1).catch((error: unknown) => void failures.set(reader.name, error));
      [reader.buffer, reader.next] = [page?.entries ?? [], page?.next || undefined];
    }
  };
  await Promise.all(readers.map(fill));
  const entries: Entry[] = [];
  for (;;) {
    const [newest] = readers.filter(({ buffer }) => buffer.length > 0).sort((a, b) => Date.parse(b.buffer[0]!.at) - Date.parse(a.buffer[0]!.at));
    if (!newest) return { entries, next: undefined, failures };
    if (entries.length === limit) break;
    const entry = newest.buffer.shift()!;
    entries.push(entry);
    newest.position = entry.cursor;
    await fill(newest);
  }
  const unfinished = readers.filter(({ name, buffer }) => buffer.length > 0 || failures.has(name));
  return { entries, next: Object.fromEntries(unfinished.map(({ name, position }) => [name, position])), failures };
}
