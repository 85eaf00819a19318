// The client of the eDiscovery service (docs/reference/compliance.md). Queries and results are
// encrypted between this browser and the service.

import { fromBase64 } from '../../../lib/account/bytes';
import type { Bytes } from '../../../lib/account/bytes';
import { countChunks, openChunk, parseStoredFile } from '../../../lib/messaging/attachment';
import type { StoredFile } from '../../../lib/messaging/attachment';
import { ServiceChannel } from '../../../lib/messaging/servicechannel';
import type { Services } from '../../../lib/messaging/services';
import { readCloudToken } from '../../../lib/account/token';

/** The HTML pattern of a matter's reference. */
export const labelPattern = '[A-Za-z0-9][A-Za-z0-9._\\-]{0,63}';

export interface DiscoveryQuery {
  matter?: string;
  text?: string;
  senders?: string[];
  members?: string[];
  spaces?: string[];
  from?: string;
  until?: string;
}

export interface RecordFile extends StoredFile { readonly name: string; readonly type?: string }

/** One state of a message. */
export interface MessageRecord {
  space: string;
  sequence: number;
  version: number;
  kind: string;
  sender: string;
  webhook?: { name: string; username?: string; mail?: boolean };
  created: string;
  thread?: number;
  revision?: number;
  replaced?: string;
  deletedBy?: string;
  text?: string;
  meeting?: string;
  accounts?: string[];
  reactions?: Record<string, string[]>;
  files?: RecordFile[];
  unreadable?: boolean;
  whiteboard?: string;
}

interface WhiteboardEntry { element: string; content: Record<string, unknown> | null }

export interface SpaceRecord { id: string; kind: string; title?: string; members: string[] | null; formerMembers?: string[] }
export interface RecordPage { records: MessageRecord[]; spaces: SpaceRecord[]; cursor: string }

export class Discovery {
  private readonly services: Services;
  private readonly channel: ServiceChannel;

  constructor(services: Services) {
    this.services = services;
    this.channel = new ServiceChannel(services);
  }

  /** Reports whether the service has consent and is running. */
  async isAvailable(): Promise<boolean> {
    return (await this.channel.list()).includes('ediscovery');
  }

  /** Returns a page, which can be empty although it has a cursor. */
  async search(query: DiscoveryQuery, cursor: string, limit: number): Promise<RecordPage> {
    const page = await this.call<Partial<RecordPage>>('search', { ...query, ...(cursor ? { cursor } : {}), limit });
    const records = (page.records ?? []).map((record) => (record.files ? { ...record, files: record.files.filter(parseStoredFile) } : record));
    return { records, spaces: page.spaces ?? [], cursor: page.cursor ?? '' };
  }

  /** Fails with `not_found` if the file is no longer stored, and with `file_damaged` if it cannot be decrypted. */
  async* readFile(space: string, file: StoredFile): AsyncGenerator<Bytes> {
    for (let index = 0; index < countChunks(file.size); index++) {
      yield await openChunk(file, index, fromBase64(await this.call<string>('chunk', { space, file: file.id, index })));
    }
  }

  async* readWhiteboard({ space, sequence, whiteboard }: MessageRecord): AsyncGenerator<WhiteboardEntry> {
    let page: { entries?: WhiteboardEntry[]; position: number; more: boolean } = { position: 0, more: true };
    while (page.more) {
      page = await this.call('whiteboard', { space, sequence, whiteboard, after: page.position });
      yield* page.entries ?? [];
    }
  }

  private async call<T>(operation: string, request: object): Promise<T> {
    return this.channel.call<T>('ediscovery', operation, { token: await readCloudToken(this.services.backend.agent), request });
  }
}
