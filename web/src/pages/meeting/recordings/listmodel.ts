// The state of one user's list of recordings. It outlives its view, so that downloads continue.

import { failureOf } from '../../../lib/api';
import { sanitizeName } from '../../../lib/messaging/attachment';
import { Signal } from '../../../ui/signal';
import { removeStaleCopies } from '../../messages/saving';
import type { ControllerContext } from '../context';
import { listEntries, listRecordings, prepareVideo, saveFile } from './api';
import type { EntryList, Recording, RecordingList } from './api';
import { EntryModel } from './entrymodel';
import type { ListContext } from './entrymodel';
import { openKeyless } from './keyless';
import { Library } from './library';
import { Poll } from './poll';

const pageLength = 20;
const maxEntries = 10_000;

export class ListModel implements ListContext {
  /** The room whose recordings are listed, or '' for all. */
  readonly room: string;
  readonly library: Library;
  /** Counts the changes of the list and its entries. */
  readonly revision = new Signal(0);
  /** The encrypted recordings have a request of their own, which does not wait for every node of a cluster. */
  readonly catalog: Poll<EntryList>;
  /** The recordings that have no file key. */
  readonly stored: Poll<RecordingList>;
  entries: readonly EntryModel[] = [];
  private readonly app: ControllerContext;
  private readonly lifetime = new AbortController();
  private readonly pendingDownloads = new Set<string>(); // to start as soon as their video is ready
  private limit = pageLength;
  private visible = false;
  private requestError = '';

  constructor(app: ControllerContext, room: string) {
    this.app = app;
    this.room = room;
    this.library = new Library(app.account);
    const signedIn = this.library.user !== '';
    const computeLimit = (): number => Math.min(maxEntries, this.limit + this.entries.filter((entry) => entry.unwanted).length);
    this.catalog = new Poll(() => listEntries(room, computeLimit(), signedIn), () => this.handleCatalog());
    this.stored = new Poll(() => listRecordings(room, signedIn), () => this.handleStored());
  }

  get signal(): AbortSignal {
    return this.lifetime.signal;
  }

  get recordings(): readonly Recording[] {
    return this.stored.result?.recordings ?? [];
  }

  get error(): string {
    return this.catalog.error || this.stored.error || this.requestError;
  }

  /** Polls the server for a view, until the returned function is called. */
  attachView(): () => void {
    this.visible = true;
    this.library.forget(); // access may have changed
    void this.refresh();
    void removeStaleCopies();
    return () => {
      this.visible = false;
      this.requestError = '';
    };
  }

  async refresh(): Promise<void> {
    if (!this.signal.aborted) await Promise.all([this.catalog.refresh(), this.stored.refresh()]);
  }

  loadOlder(): void {
    this.limit += pageLength;
    void this.catalog.refresh();
  }

  /** Downloads a video, after the server has made it if necessary. */
  async requestVideo(recording: Recording): Promise<void> {
    this.pendingDownloads.add(recording.id);
    this.requestError = '';
    try {
      if (recording.video.state !== 'ready') await prepareVideo(recording);
      await this.stored.refresh();
    } catch (e) {
      this.pendingDownloads.delete(recording.id);
      this.requestError = failureOf(e).code;
      this.notifyChange();
    }
  }

  /** Downloads the video of a recording that the user owns or shares, under its title. */
  async downloadTitled(id: string, title: string): Promise<void> {
    try {
      await saveFile(await openKeyless(id, true, this.signal, () => void this.stored.refresh()), sanitizeName(`${title}.mp4`));
    } catch (e) {
      if (!this.signal.aborted) this.app.problem(failureOf(e).code);
    }
  }

  downloadFile(url: string): void {
    saveFile(url).catch((e: unknown) => this.app.problem(failureOf(e).code));
  }

  notifyChange(): void {
    this.revision.set(this.revision.get() + 1);
  }

  reportIfHidden(code: string): void {
    if (!this.visible) this.app.problem(code);
  }

  /** Cancels downloads and playback, and drops the decrypted titles and keys. */
  close(): void {
    this.lifetime.abort();
    this.catalog.stop();
    this.stored.stop();
    this.pendingDownloads.clear();
    this.entries = [];
    this.library.forget();
  }

  private handleCatalog(): boolean {
    const known = new Map(this.entries.map((model) => [model.entry.id, model]));
    this.entries = (this.catalog.result?.entries ?? []).map((entry) => {
      const model = known.get(entry.id) ?? new EntryModel(this, entry);
      void model.update(this.library.complete(entry));
      return model;
    });
    this.notifyChange();
    return this.visible;
  }

  private handleStored(): boolean {
    for (const { id, video, videoUrl } of this.recordings) {
      if (video.state === 'ready' && this.pendingDownloads.delete(id)) this.downloadFile(videoUrl);
    }
    this.notifyChange();
    return this.visible || this.recordings.some(({ id, video }) => this.pendingDownloads.has(id) && video.state === 'preparing');
  }
}
