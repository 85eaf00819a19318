// A user's data export, in the format of docs/reference/messaging-export.md.

import { utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { Failure, failureOf } from '../api';
import type { Attachment } from './attachment';
import type { Directory } from './directory';
import type { Message } from './message';
import { FurtherReactions } from './reactions';
import type { Services } from './services';
import type { Space } from './space';
import { isTransient, retry } from './transport';
import { maxPageSize } from './wire';
import type * as wire from './wire';
import { readStream, toStream, writeZip } from './zip';
import type { ZipEntry } from './zip';

const exportFormat = 1;
const maxNameLength = 50;
const unreadable = 'the content cannot be decrypted';

/** The state of an export. */
export interface ExportProgress {
  /** The number of spaces that have been written. */
  readonly done: number;
  /** The number of spaces. */
  readonly total: number;
  /** The number of spaces, messages and files that the archive marks with an error. */
  readonly gaps: number;
}

interface SpaceSummary { id: string; title?: string; peer?: string; members: string[]; messages: number; failedFiles?: Record<string, string>; error?: string }

/** Returns a name that is one path element on every system. It keeps the end, which has the extension. */
export function toEntryName(name: string): string {
  return [...name.replaceAll('..', '_')].slice(-maxNameLength).join('').replace(/[^\p{L}\p{N}\p{M}.-]/gu, '_').replace(/\.+$/, '');
}

const unlessEmpty = <T>(list: readonly T[]): readonly T[] | undefined => (list.length > 0 ? list : undefined);

async function* chain(first: IteratorResult<Bytes>, rest: AsyncIterable<Bytes> | Bytes[] = []): AsyncGenerator<Bytes> {
  if (!first.done) yield first.value;
  yield* rest;
}

export class Exporter {
  private readonly services: Services;
  private readonly directory: Directory;
  private readonly started = new Date(Math.floor(Date.now() / 1000) * 1000);
  /** The accounts that the archive names. */
  private readonly accounts = new Set<string>();
  private gaps = 0;

  constructor(services: Services, directory: Directory) {
    this.services = services;
    this.directory = directory;
  }

  write(listSpaces: () => Promise<Space[]>, progress?: (state: ExportProgress) => void): ReadableStream<Bytes> {
    return toStream(writeZip(this.listEntries(listSpaces, progress), this.started));
  }

  private async* listEntries(listSpaces: () => Promise<Space[]>, progress?: (state: ExportProgress) => void): AsyncGenerator<ZipEntry> {
    const { account } = this.services.backend;
    const spaces = (await listSpaces()).sort((a, b) => (a.id < b.id ? -1 : 1));
    const summaries: SpaceSummary[] = [];
    const report = (): void => progress?.({ done: summaries.length, total: spaces.length, gaps: this.gaps });
    for (const space of spaces) {
      report();
      const summary: SpaceSummary = { id: space.id, members: [], messages: 0 };
      const files = new Map<string, Attachment>(); // by path
      yield { name: `spaces/${space.id}/messages.jsonl`, content: this.readSpace(space, summary, files) };
      for (const [name, file] of files) {
        const chunks = this.readFile(space, file, (error) => { summary.failedFiles = { ...summary.failedFiles, [name]: error }; });
        const first = await chunks.next();
        if (!summary.failedFiles?.[name]) yield { name, content: chain(first, chunks) };
      }
      if (summary.error) this.gaps++;
      summaries.push(summary);
    }
    const people = (await this.directory.lookUp(...[...this.accounts.add(account)].sort())).map((p) => ({ account: p.account, name: p.name, email: p.email }));
    const manifest = { format: exportFormat, account, exported: this.started.toJSON().replace('.000', ''), spaces: summaries, people };
    yield { name: 'export.json', content: chain({ value: utf8(`${JSON.stringify(manifest, null, 2)}\n`) }) };
    report();
  }

  // Messages bypass the timelines, which would keep the whole history in memory.
  private async* readSpace(space: Space, summary: SpaceSummary, files: Map<string, Attachment>): AsyncGenerator<Bytes> {
    const { transport } = this.services;
    try {
      await retry(async () => space.update(await transport.attempt<wire.Space>('GET', `/spaces/${space.id}`)));
      const { title, titleUnreadable, peer } = space.info;
      Object.assign(summary, { title: title || undefined, peer: peer || undefined, error: titleUnreadable ? unreadable : undefined });
      const members = await space.members.list().catch((e: unknown) => {
        if (peer && failureOf(e).code === 'forbidden') return []; // a direct space keeps its history
        throw e;
      });
      summary.members = members.map(({ account }) => account);
      for (const account of summary.members) this.accounts.add(account);
      // Not the space's own, which would keep every copy.
      const further = new FurtherReactions({ ...this.services, backend: { ...this.services.backend, defersReactions: false } }, `/spaces/${space.id}`, space.resource);
      for (let after = 0, more = true; more;) {
        const page = await transport.call<wire.Messages>('GET', `/spaces/${space.id}/history?limit=${maxPageSize}&after=${after}`);
        const decrypted = await space.decryptMessages(page.messages);
        const messages = this.services.backend.defersReactions ? await Promise.all(decrypted.map((message) => further.complete(message))) : decrypted;
        yield utf8(messages.map((message) => `${JSON.stringify(this.convertMessage(space, message, files))}\n`).join(''));
        summary.messages += messages.length;
        after = messages.at(-1)?.sequence ?? 0;
        more = page.more && messages.length > 0;
      }
    } catch (e) {
      if (!['forbidden', 'not_found'].includes(failureOf(e).code)) throw e;
      summary.error = 'the account is no longer a member';
    }
  }

  /** Ends early if the file is refused or damaged. */
  private async* readFile(space: Space, file: Attachment, failed: (error: string) => void): AsyncGenerator<Bytes> {
    try {
      yield* readStream(space.files.open(file));
    } catch (e) {
      const { code, message } = failureOf(e);
      if (isTransient(e) || code === 'unauthorized') throw e;
      this.gaps++;
      failed(message);
    }
  }

  private convertMessage(space: Space, message: Message, files: Map<string, Attachment>): object {
    const { sequence, kind, sender, created, thread, revision, deleted, content, accounts, changedBy, reactions } = message;
    if (!Number.isSafeInteger(sequence)) throw new Failure('sealed', 'malformed sequence number'); // it becomes a path
    for (const account of [sender, ...changedBy ?? []].flat()) if (account) this.accounts.add(account);
    if (message.unreadable) this.gaps++;
    const attached = (content?.files ?? []).map((file, i) => {
      const path = `spaces/${space.id}/files/${sequence}-${i + 1}-${toEntryName(file.name)}`;
      files.set(path, file);
      return { name: file.name, type: file.type || undefined, size: file.size, path };
    });
    return {
      sequence, kind, sender, webhook: message.webhook, created, thread: thread || undefined, revision: revision || undefined, deleted: deleted || undefined,
      text: content?.text || undefined, meeting: content?.meeting, quote: content?.quote?.sequence,
      accounts: unlessEmpty(accounts), changedBy: changedBy && Object.fromEntries(changedBy),
      reactions: reactions.size > 0 ? Object.fromEntries(reactions) : undefined, files: unlessEmpty(attached), error: message.unreadable ? unreadable : undefined,
    };
  }
}
