// Remembers unsent uploads across reloads. An entry holds a file's name and key, so it is encrypted
// under the key of its space. Without local storage, an upload only loses its progress at a reload.

import { chunkBytes, parseStoredFile } from './attachment';
import type { StoredFile } from './attachment';
import type { Backend } from './backend';
import type { Sealed } from './wire';
import type { Writer } from './writer';

const prefix = 'sotto.upload ';
/** The appliance removes an upload a day after its last chunk. */
const lifetimeMs = 2 * 24 * 3600_000;

interface Entry { created: number; resource: string; sealed: Sealed }

const identify = ({ name, size, lastModified }: File): string => JSON.stringify([name, size, lastModified]);

/** Removes all entries, for a remote wipe. */
export function eraseUploadLog(): void {
  try {
    for (const name of Object.keys(localStorage)) if (name.startsWith(prefix)) localStorage.removeItem(name);
  } catch { /* nothing was stored */ }
}

export class UploadLog {
  private readonly backend: Backend;
  private readonly writer: Writer;
  private readonly resource: string;
  /** The IDs of this page's uploads, which a second upload of the same file must not take over. */
  private readonly active = new Set<string>();

  constructor(backend: Backend, writer: Writer, resource: string) {
    this.backend = backend;
    this.writer = writer;
    this.resource = resource;
  }

  /** Returns an earlier upload of the file to this space, and removes expired entries. */
  async take(source: File): Promise<StoredFile | null> {
    const { resource, backend: { keyring, account } } = this;
    try {
      for (const name of Object.keys(localStorage).filter((key) => key.startsWith(prefix))) {
        const entry = JSON.parse(localStorage.getItem(name) ?? '{}') as Entry;
        if (!(Date.now() - entry.created < lifetimeMs)) localStorage.removeItem(name);
        else if (entry.resource === resource) {
          const plaintext = await keyring.open({ purpose: 'upload', resource, sender: account }, entry.sealed);
          const file = plaintext?.['source'] === identify(source) ? parseStoredFile(plaintext) : null;
          if (!file || this.active.has(file.id)) continue;
          this.active.add(file.id);
          return file;
        }
      }
    } catch { /* the upload starts from the beginning */ }
    return null;
  }

  async add(file: StoredFile, source: File): Promise<void> {
    if (file.size <= chunkBytes) return;
    this.active.add(file.id);
    try {
      const sealed = await this.writer.prepare({ purpose: 'upload' }, { ...file, source: identify(source) }, async (content) => content)();
      if (this.active.has(file.id)) localStorage.setItem(prefix + file.id, JSON.stringify({ created: Date.now(), resource: this.resource, sealed } satisfies Entry));
    } catch { /* the upload does not depend on it */ }
  }

  remove({ id }: StoredFile): void {
    this.active.delete(id);
    try {
      localStorage.removeItem(prefix + id);
    } catch { /* nothing was stored */ }
  }
}
