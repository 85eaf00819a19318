// The dialog with the list of recordings.

import { failureOf } from '../../../lib/api';
import type { App } from '../app';
import { raw } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { Library, deleteRecording } from '../library/library';
import { removeStaleCopies } from '../../messages/saving';
import { listEntries, listRecordings, prepareVideo, saveFile } from '../recordings';
import type { EntryList, Recording, RecordingList } from '../recordings';
import { t } from '../../../ui/text/recordinglist';
import { dialog } from '../../../ui/dialog';
import { h, setChildren, setText } from '../../../ui/dom';
import { problemBox } from '../../../ui/parts';
import { showTransfer } from './recordingdialogs';
import type { RecordingContext } from './recordingdialogs';
import { EntryRow, confirmDeletion, formatDate, formatExtent } from './recordingentry';
import type { View } from '../../../ui/view';

const refreshMs = 2000;
const pageLength = 20;
const maxEntries = 10_000;

/** Repeats a request, and keeps its latest result. */
class Poll<T> {
  result: T | null = null;
  problem = '';
  private timer: ReturnType<typeof setTimeout> | undefined;
  private generation = 0; // of the latest request; older responses are ignored
  private readonly request: () => Promise<T>;
  /** Shows the result, and reports whether to continue. */
  private readonly changed: () => boolean;

  constructor(request: () => Promise<T>, changed: () => boolean) {
    this.request = request;
    this.changed = changed;
  }

  async refresh(): Promise<void> {
    clearTimeout(this.timer);
    const own = ++this.generation;
    const outcome = await this.request().then((result) => ({ result, problem: '' }), (e: unknown) => ({ problem: failureOf(e).code }));
    if (own !== this.generation) return;
    Object.assign(this, outcome);
    if (this.changed()) this.timer = setTimeout(() => void this.refresh(), refreshMs);
  }

  reset(): void {
    clearTimeout(this.timer);
    this.generation++;
    this.result = null;
    this.problem = '';
  }
}

/** getRoom returns the room whose recordings are listed, or '' for all. */
export function recordingListView(app: App, getRoom: () => string): View {
  const list = h('ul', { class: 'recordings' });
  const status = h('p', { class: 'help', role: 'status' });
  const problem = problemBox();
  const more = h('button', { class: 'button', type: 'button', hidden: true, data: { action: 'older' } }, t('library.more'));
  const frame = dialog('recordings', t('recordings.title'), () => app.dialog(''), list, more, status, problem.element);
  const library = new Library(app.account);
  const [recordingRows, entryRows] = [new Map<string, Row>(), new Map<string, EntryRow>()];
  const wanted = new Set<string>(); // recordings to download as soon as their video is ready
  let limit = pageLength;
  let user = library.user;
  let session = new AbortController();

  const countUnwanted = (): number => (catalog.result?.entries ?? []).filter(({ id }) => entryRows.get(id)?.unwanted).length;
  // The catalog has a request of its own, because it does not wait for every node of a cluster.
  const catalog: Poll<EntryList> = new Poll(() => listEntries(getRoom(), Math.min(maxEntries, limit + countUnwanted()), user !== ''), () => {
    draw();
    return frame.element.open;
  });
  const stored: Poll<RecordingList> = new Poll(() => listRecordings(getRoom(), user !== ''), () => {
    draw();
    return frame.element.open || (stored.result?.recordings ?? []).some((r) => wanted.has(r.id) && r.video.state === 'preparing');
  });
  const context: RecordingContext = {
    library, get signal() { return session.signal; }, problem: (code) => app.problem(code),
    refresh: async () => { await Promise.all([catalog.refresh(), stored.refresh()]); },
  };
  const request = async (recording: Recording) => {
    wanted.add(recording.id);
    try {
      if (recording.video.state !== 'ready') await prepareVideo(recording);
      await stored.refresh();
    } catch (e) {
      wanted.delete(recording.id);
      problem.show(failureOf(e).code);
    }
  };
  const save = (url: string) => void saveFile(url).catch((e: unknown) => app.problem(failureOf(e).code));
  const draw = () => {
    const rows = [
      ...(stored.result?.recordings ?? []).map((recording) => {
        const row = recordingRows.get(recording.id) ?? recordingRow(context, (current) => void request(current), save);
        recordingRows.set(recording.id, row);
        row.update(recording);
        if (recording.video.state === 'ready' && wanted.delete(recording.id)) save(recording.videoUrl);
        return { element: row.element, at: Date.parse(recording.started) };
      }),
      ...(catalog.result?.entries ?? []).map((entry) => {
        const row = entryRows.get(entry.id) ?? new EntryRow(context, entry);
        entryRows.set(entry.id, row);
        void row.update(library.complete(entry));
        return { element: row.element, at: Date.parse(entry.created) };
      }),
    ];
    setChildren(list, rows.sort((a, b) => b.at - a.at).map((row) => row.element));
    list.hidden = rows.length === countUnwanted();
    more.hidden = !catalog.result?.more;
    problem.show(catalog.problem || stored.problem);
    const empty = getRoom() || !user ? 'recordings.none' : 'library.none';
    setText(status, t(stored.result?.partial ? 'recordings.partial' : list.hidden ? empty : user ? 'library.help' : 'recordings.help'));
    status.hidden = list.hidden && !(stored.result && catalog.result);
  };
  const reset = () => {
    session.abort();
    session = new AbortController();
    for (const poll of [catalog, stored]) poll.reset();
    for (const collection of [recordingRows, entryRows, wanted]) collection.clear();
    library.forget();
    draw();
  };
  more.addEventListener('click', () => {
    limit += pageLength;
    void catalog.refresh();
  });
  const unsubscribe = app.account.store.subscribe(() => {
    if (user === library.user) return;
    user = library.user;
    reset();
    if (frame.element.open) void context.refresh();
  });

  return {
    element: frame.element,
    close() {
      unsubscribe();
      reset();
    },
    update(s) {
      const opens = s.dialog === 'recordings' && !frame.element.open;
      frame.show(s.dialog === 'recordings');
      if (!opens) return;
      library.forget(); // access may have changed
      void context.refresh();
      void removeStaleCopies();
    },
  };
}

interface Row {
  element: HTMLElement;
  update(recording: Recording): void;
}

/** The row of a recording that has no file key. */
function recordingRow(context: RecordingContext, download: (recording: Recording) => void, save: (url: string) => void): Row {
  let current: Recording;
  const title = h('strong');
  const details = h('span', { class: 'help' });
  const note = h('p', { class: 'help', role: 'status' });
  const spinner = h('span', { class: 'spinner' });
  const label = h('span');
  const video = h('button', { class: 'button small primary', type: 'button', data: { action: 'download-video' }, on: { click: () => download(current) } }, spinner, label);
  const archive = h('button', { class: 'button small', type: 'button', data: { action: 'download-tracks' }, on: { click: () => save(current.archiveUrl) } }, t('recordings.tracks'));
  const remove = h('button', { class: 'button small', type: 'button', data: { action: 'delete' } }, t('library.delete'));
  const transfer = h('button', { class: 'button small', type: 'button', data: { action: 'transfer' } }, t('library.transfer'));
  transfer.addEventListener('click', () => showTransfer(context, raw(formatDate(current.started)), (address) => context.library.transferWithoutKey(current.id, address)));
  remove.addEventListener('click', () => confirmDeletion(context, raw(formatDate(current.started)), () => deleteRecording(current.id)));
  return {
    element: h('li', {}, h('div', {}, title, details), note, h('div', { class: 'row' }, video, archive, transfer, remove)),
    update(recording) {
      current = recording;
      const { state, bytes = recording.bytes } = recording.video;
      setText(title, raw(formatDate(recording.started)));
      setText(details, formatExtent(recording.seconds, bytes));
      setText(note, explain(recording));
      note.hidden = !note.textContent;
      video.hidden = state === 'unavailable';
      video.disabled = state === 'preparing';
      spinner.hidden = !video.disabled;
      setText(label, t(video.disabled ? 'recordings.preparing' : state === 'failed' ? 'over.retry' : 'recordings.video'));
      archive.hidden = recording.running;
      remove.hidden = transfer.hidden = recording.running || !recording.owned;
    },
  };
}

function explain({ video: { state, reason }, encrypted, incomplete }: Recording): Text {
  const notes = [
    reason && t(`recordings.reason.${reason}`), state === 'preparing' && t('recordings.wait'),
    encrypted && !reason && t('recordings.unreadable'), incomplete && t('recordings.incomplete'),
  ];
  return raw(notes.filter(Boolean).join(' '));
}
