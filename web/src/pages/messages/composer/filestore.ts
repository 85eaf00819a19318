// Keeps the files of drafts in the offline cache: a copy of the content, and the result of the upload.

import type { Attachment } from '../../../lib/messaging/attachment';
import { decodeRecord, encodeRecord, maxDraftFileBytes, maxTotalDraftFileBytes } from '../../../lib/offline/records';
import type { BlobRecords } from '../../../lib/offline/records';

/** What a stored draft says of a file. */
export interface FileEntry extends Pick<File, 'name' | 'type' | 'size' | 'lastModified'> {
  readonly id: string;
}

export interface FinishedUpload {
  readonly attachment: Attachment;
  readonly finishedAt: number;
}

const prefix = 'draftfile/';

/** The name has the size, which the ciphertext reveals anyway, so that a list of names gives the total. */
const nameCopy = ({ id, size }: FileEntry): string => `${prefix}${id}/copy/${size}`;
const nameUpload = ({ id }: FileEntry): string => `${prefix}${id}/upload`;

/** Runs the operations of all tabs in order. A failed one returns null, because an upload works without the store. */
const runInOrder = <T>(operation: () => Promise<T>): Promise<T | null> => navigator.locks.request('sotto-draft-files', operation).catch(() => null);

export class FileStore {
  private readonly records: BlobRecords;

  constructor(records: BlobRecords) {
    this.records = records;
  }

  async listIds(): Promise<string[]> {
    const names = await this.records.listNames(prefix).catch(() => []);
    return [...new Set(names.map((name) => name.split('/')[1] ?? ''))];
  }

  /** Reports whether the copy is within the limits and was stored. */
  async writeCopy(entry: FileEntry, content: Blob): Promise<boolean> {
    if (entry.size > maxDraftFileBytes) return false;
    return await runInOrder(async () => {
      const total = (await this.records.listNames(prefix)).reduce((sum, name) => sum + Number(name.split('/')[3] ?? 0), entry.size);
      if (total > maxTotalDraftFileBytes) return false;
      await this.records.writeBlob(nameCopy(entry), content);
      return true;
    }) ?? false;
  }

  async readCopy(entry: FileEntry): Promise<File | null> {
    const content = await runInOrder(() => this.records.readBlob(nameCopy(entry)));
    return content && new File([content], entry.name, entry);
  }

  async writeUpload(entry: FileEntry, upload: FinishedUpload): Promise<void> {
    await runInOrder(() => this.records.write(nameUpload(entry), encodeRecord(upload)));
  }

  async readUpload(entry: FileEntry): Promise<FinishedUpload | null> {
    return decodeRecord(await this.records.read(nameUpload(entry)).catch(() => ''));
  }

  async deleteFile(id: string): Promise<void> {
    await runInOrder(async () => {
      for (const name of await this.records.listNames(`${prefix}${id}/`)) await this.records.write(name, '');
    });
  }
}
