// The state of one encrypted recording in the list: its decrypted details and its download.

import { failureOf } from '../../../lib/api';
import { combineSignals } from '../../../lib/signals';
import { sanitizeName } from '../../../lib/messaging/attachment';
import { saveFile as saveStream } from '../../messages/saving';
import { saveFile } from './api';
import type { Entry } from './api';
import type { Library } from './library';

/** The part of the list that its entries and dialogs use. */
export interface ListContext {
  readonly library: Library;
  /** Aborts when the list is discarded, as when the user signs out. */
  readonly signal: AbortSignal;
  refresh(): Promise<void>;
  notifyChange(): void;
  /** Reports an error code as a notice, unless the list is visible. */
  reportIfHidden(code: string): void;
}

export interface EntryDetails {
  readonly title: string;
  readonly created: number;
  /** The account that has encrypted the details, or null for the user. It has no name if the lookup has failed. */
  readonly author: { readonly name: string | undefined; readonly isOwner: boolean } | null;
}

export class EntryModel {
  readonly list: ListContext;
  entry: Entry;
  /** Null unless the details have been authenticated. */
  details: EntryDetails | null = null;
  detailsError = '';
  /** The error code of the latest download or retry. */
  actionError = '';
  download: { readonly controller: AbortController; percent: number } | null = null;

  constructor(list: ListContext, entry: Entry) {
    this.list = list;
    this.entry = entry;
  }

  get owned(): boolean {
    return this.entry.owner === this.list.library.user;
  }

  /** Whether another account has shared a recording that the user cannot decrypt. Anyone can do that, so it is not shown. */
  get unwanted(): boolean {
    return !this.owned && ['recording_key', 'recording_damaged', 'not_found'].includes(this.detailsError);
  }

  async update(entry: Entry): Promise<void> {
    this.entry = entry;
    const outcome = await this.decryptDetails(entry).then(
      (details) => ({ details, detailsError: '' }),
      (e: unknown) => ({ details: null, detailsError: failureOf(e).code }));
    if (this.entry !== entry) return;
    Object.assign(this, outcome);
    this.list.notifyChange();
  }

  async retryVideo(): Promise<void> {
    this.setActionError('');
    await this.list.library.retryVideo(this.entry).catch((e: unknown) => this.setActionError(failureOf(e).code));
    await this.list.refresh();
  }

  async downloadTracks(): Promise<void> {
    await saveFile(this.entry.archiveUrl ?? '').catch((e: unknown) => this.setActionError(failureOf(e).code));
  }

  /** Decrypts the video into a file, or cancels the running download. */
  async toggleDownload(title: string): Promise<void> {
    if (this.download) return this.download.controller.abort();
    const download = this.download = { controller: new AbortController(), percent: 0 };
    const signal = combineSignals([download.controller.signal, this.list.signal]);
    const noteProgress = (fraction: number): void => {
      const percent = Math.floor(fraction * 100);
      if (percent === download.percent) return;
      download.percent = percent;
      this.list.notifyChange();
    };
    this.setActionError('');
    try {
      const video = await this.list.library.openVideo(this.entry, true, signal);
      await saveStream({ name: sanitizeName(`${title}.mp4`), size: video.plaintextBytes }, video.stream(signal, noteProgress), signal);
    } catch (e) {
      if (!signal.aborted) this.setActionError(failureOf(e).code.replace('file_not_saved', 'recording_not_saved'));
    }
    this.download = null;
    this.list.notifyChange();
  }

  private async decryptDetails(entry: Entry): Promise<EntryDetails> {
    const { library } = this.list;
    const author = entry.author ?? entry.owner;
    const [{ title, created }, person] = await Promise.all([library.open(entry), author === library.user ? null : library.findPerson(author)]);
    return { title, created, author: person === null ? null : { name: person?.name, isOwner: author === entry.owner } };
  }

  private setActionError(code: string): void {
    this.actionError = code;
    this.list.notifyChange();
    if (code) this.list.reportIfHidden(code);
  }
}
