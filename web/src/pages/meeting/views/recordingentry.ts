// The row of an encrypted recording in the list of recordings.

import { failureOf } from '../../../lib/api';
import { amount, errorText, language, raw } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { Entry } from '../library/library';
import { sanitizeName } from '../../../lib/messaging/attachment';
import { saveFile as saveStream } from '../../messages/saving';
import { saveFile } from '../recordings';
import { t } from '../../../ui/text/recordinglist';
import type { Key } from '../../../ui/text/recordinglist';
import { h, setText } from '../../../ui/dom';
import type { Child } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { problemBox } from '../../../ui/parts';
import { showPlayer, showRemoval, showRename, showSharing, showTransfer } from './recordingdialogs';
import type { RecordingContext } from './recordingdialogs';

const reasons = ['waiting', 'part_unreachable', 'no_connector_key', 'empty', 'no_ffmpeg', 'no_space', 'key', 'video_missing', 'files_missing'] as const;

export const formatDate = (at: number | string): string => new Date(at).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' });

/** Returns the duration, as a player shows it, and the size. */
export function formatExtent(seconds: number, bytes: number): Text {
  const whole = Math.ceil(seconds);
  const [hours, minutes, rest] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60, whole % 60];
  const duration = (hours ? [hours, minutes, rest] : [minutes, rest]).map((n, i) => String(n).padStart(i ? 2 : 1, '0')).join(':');
  return t('recordings.details', { duration, size: amount(Math.max(0.1, bytes / 1e6), 1) });
}

export function confirmDeletion(context: RecordingContext, subject: Text, remove: () => Promise<void>): void {
  showRemoval(context, { title: t('library.delete.title'), subject, help: t('library.delete.help'), action: t('library.delete') }, remove);
}

function explain({ state, reason, notes = [] }: Entry): string {
  if (state === 'recording' || state === 'preparing' && !reason) return t(`library.state.${state}`);
  if (state !== 'ready') return t(`library.reason.${reasons.find((known) => known === reason) ?? 'error'}`);
  const names = notes.flatMap((note) => /^missing_media:(.+)$/s.exec(note)?.[1] ?? []);
  return [
    reason === 'no_connector_key' ? t('library.note.part_returned')
      : reason === 'completing' ? t('library.note.completing') : notes.includes('missing_part') && t('recordings.incomplete'),
    notes.includes('no_names') && t('library.note.no_names'),
    names.length > 0 ? t('library.note.missing_people', { names: new Intl.ListFormat(language()).format(names) }) : notes.includes('missing_media') && t('library.note.missing_media'),
  ].filter(Boolean).join(' ');
}

const createButton = (action: string, label: Key, click: () => void, glyph: Child = null): HTMLButtonElement =>
  h('button', { class: 'button small', type: 'button', data: { action }, on: { click } }, glyph, h('span', {}, t(label)));

export class EntryRow {
  readonly element: HTMLElement;
  /** Whether another account has shared a recording that the user cannot decrypt. Anyone can do that, so it is not shown. */
  unwanted = false;
  private readonly context: RecordingContext;
  private entry: Entry;
  /** Null until the details have been authenticated. */
  private title: Text | null = null;
  private download: AbortController | null = null;
  private readonly heading = h('strong', {}, raw('…'));
  private readonly extent = h('span', { class: 'help' });
  private readonly about = h('span');
  private readonly note = h('p', { class: 'help', role: 'status' });
  private readonly problem = problemBox();
  private readonly buttons = {
    play: createButton('play', 'library.play', () => showPlayer(this.context, this.entry, this.name), icon('play')),
    retry: createButton('retry-video', 'over.retry', () => void this.retry()),
    download: createButton('download-video', 'library.download', () => void this.toggleDownload()),
    tracks: createButton('download-tracks', 'recordings.tracks', () => void saveFile(this.entry.archiveUrl ?? '').catch((e: unknown) => this.report(failureOf(e).code))),
    share: createButton('share', 'library.share', () => showSharing(this.context, () => this.entry, this.name)),
    rename: createButton('rename', 'library.rename', () => showRename(this.context, () => this.entry, this.name)),
    transfer: createButton('transfer', 'library.transfer', () => showTransfer(this.context, this.name, (address) => this.context.library.transfer(this.entry, address))),
    delete: createButton('delete', 'library.delete', () => confirmDeletion(this.context, this.name, () => this.context.library.delete(this.entry))),
    leave: createButton('leave-recording', 'library.leave', () => showRemoval(this.context,
      { title: t('library.leave'), subject: this.name, help: t('library.leave.help'), action: t('library.leave') }, () => this.context.library.leave(this.entry))),
  };

  constructor(context: RecordingContext, entry: Entry) {
    this.context = context;
    this.entry = entry;
    this.buttons.play.classList.add('primary');
    this.element = h('li', {}, h('div', {}, this.heading, this.extent), h('p', { class: 'help recording-about' }, icon('lock'), this.about), this.note, this.problem.element,
      h('div', { class: 'row' }, ...Object.values(this.buttons)));
    this.draw('');
  }

  private get name(): Text {
    return this.title ?? t('library.unreadable');
  }

  async update(entry: Entry): Promise<void> {
    const { library } = this.context;
    this.entry = entry;
    try {
      const author = entry.author ?? entry.owner; // the account that the details authenticate
      const [{ title, created }, person] = await Promise.all([library.open(entry), author === library.user ? null : library.findPerson(author)]);
      if (this.entry !== entry) return;
      const count = entry.sharedWith?.length ?? 0;
      this.title = title ? raw(title) : t('library.untitled', { date: formatDate(created) });
      setText(this.about, raw([
        t('library.encrypted'), title && formatDate(created),
        person !== null && t(author === entry.owner ? 'library.sharedBy' : 'library.formerOwner', { name: person?.name ?? t('library.unknownAccount') }),
        count > 0 && t(count === 1 ? 'library.sharedWith.one' : 'library.sharedWith.other', { count }),
      ].filter(Boolean).join(' · ')));
      this.draw('');
    } catch (e) {
      if (this.entry !== entry) return;
      this.title = null;
      setText(this.about, raw(formatDate(entry.created)));
      this.draw(failureOf(e).code);
    }
    setText(this.heading, this.name);
  }

  /** problem is the code with which the details have failed. */
  private draw(problem: string): void {
    const { entry: { state, reason, seconds, bytes, archiveUrl, owner } } = this;
    const [readable, owned] = [this.title !== null, owner === this.context.library.user];
    this.unwanted = !owned && ['recording_key', 'recording_damaged', 'not_found'].includes(problem);
    this.element.hidden = this.unwanted || !owned && !readable && !problem;
    this.element.dataset['state'] = problem ? 'unreadable' : readable ? state : 'loading';
    setText(this.extent, state === 'ready' ? formatExtent(seconds, bytes) : raw(''));
    setText(this.note, raw(problem ? Object.values(errorText(problem)).join(' ') : explain(this.entry)));
    this.note.classList.toggle('warn', problem !== '' || state === 'failed');
    this.note.hidden = !this.note.textContent;
    const stuck = state === 'failed' || reason === 'no_connector_key' || reason === 'part_unreachable';
    const shown = {
      play: readable && state === 'ready', download: readable && state === 'ready', retry: readable && owned && stuck && reason !== 'files_missing', tracks: stuck && archiveUrl?.startsWith('/api/') === true,
      share: readable && owned, rename: readable && owned, transfer: readable && owned && state !== 'recording', delete: owned && state !== 'recording', leave: !owned,
    };
    for (const [name, button] of Object.entries(this.buttons)) button.hidden = !shown[name as keyof typeof shown];
  }

  private report(code: string): void {
    this.problem.show(code);
    if (!this.element.closest('dialog')?.open) this.context.problem(code);
  }

  private async retry(): Promise<void> {
    this.problem.show('');
    this.buttons.retry.disabled = true;
    await this.context.library.retryVideo(this.entry).catch((e: unknown) => this.report(failureOf(e).code));
    await this.context.refresh();
    this.buttons.retry.disabled = false;
  }

  private async toggleDownload(): Promise<void> {
    if (this.download) return this.download.abort();
    this.download = new AbortController();
    const signal = AbortSignal.any([this.download.signal, this.context.signal]);
    const label = this.buttons.download.lastElementChild!;
    const showProgress = (fraction: number) => setText(label, t('library.downloading', { percent: Math.floor(fraction * 100) }));
    showProgress(0);
    this.problem.show('');
    try {
      const video = await this.context.library.openVideo(this.entry, true, signal);
      await saveStream({ name: sanitizeName(`${this.name}.mp4`), size: video.plaintextBytes }, video.stream(signal, showProgress), signal);
    } catch (e) {
      if (!signal.aborted) this.report(failureOf(e).code.replace('file_not_saved', 'recording_not_saved'));
    }
    this.download = null;
    setText(label, t('library.download'));
  }
}
