// The dialogs that open over the list of recordings: the player, renaming, sharing, transferring and deleting.

import { failureOf } from '../../../lib/api';
import { raw } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { maxTitleLength } from '../../../lib/recordings/details';
import type { Entry, Library } from '../library/library';
import { playVideo } from '../../../lib/recordings/playback';
import { t } from '../../../ui/text/recordinglist';
import { dialog } from '../../../ui/dialog';
import { h, setChildren } from '../../../ui/dom';
import type { Child } from '../../../ui/dom';
import { problemBox } from '../../../ui/parts';

/** What a row of the list and its dialogs work with. */
export interface RecordingContext {
  readonly library: Library;
  /** Aborts when the list goes away, or the user signs out. */
  readonly signal: AbortSignal;
  /** Fetches the list again. */
  refresh(): Promise<void>;
  /** Reports an error code outside the list, which may be closed. */
  problem(code: string): void;
}

/** Shows a dialog until it is closed. Its signal aborts then. */
function showDialog(context: RecordingContext, name: string, title: Text, ...body: Child[]): { signal: AbortSignal; close(): void } {
  const closed = new AbortController();
  const { element } = dialog(name, title, () => {
    element.remove();
    closed.abort();
  }, ...body);
  context.signal.addEventListener('abort', () => element.close(), { signal: closed.signal });
  document.body.append(element);
  element.showModal();
  return { signal: closed.signal, close: () => element.close() };
}

/** Returns a function that runs one change at a time, and shows its failure. */
function createRunner(context: RecordingContext, problem: ReturnType<typeof problemBox>): (button: HTMLButtonElement, change: () => Promise<void>) => Promise<boolean> {
  return async (button, change) => {
    button.disabled = true;
    problem.show('');
    const code = await change().then(() => '', (e: unknown) => failureOf(e).code);
    await context.refresh();
    button.disabled = false;
    problem.show(code);
    return code === '';
  };
}

const createForm = (submit: () => void, ...children: Child[]): HTMLElement =>
  h('form', { class: 'recording-form', on: { submit: (e) => { e.preventDefault(); submit(); } } }, ...children);

export function showPlayer(context: RecordingContext, entry: Entry, title: Text): void {
  const video = Object.assign(h('video', { label: title }), { controls: true, autoplay: true, playsInline: true });
  video.setAttribute('controlslist', 'nodownload'); // the browser cannot save a MediaSource
  const problem = problemBox(() => void play());
  const { signal } = showDialog(context, 'recording-player', title, problem.element, video);
  let attempt = new AbortController();
  const play = async () => {
    attempt.abort();
    attempt = new AbortController();
    const current = AbortSignal.any([signal, attempt.signal]);
    problem.show('');
    try {
      await playVideo(video, await context.library.openVideo(entry, false, current), video.currentTime, current);
    } catch (e) {
      if (!current.aborted) problem.show(failureOf(e).code);
    }
  };
  signal.addEventListener('abort', () => {
    video.removeAttribute('src');
    video.load(); // releases the decrypted media
  });
  void play();
}

export function showRename(context: RecordingContext, getEntry: () => Entry, title: Text): void {
  const input = h('input', { class: 'input', id: 'recording-title', value: title, maxLength: maxTitleLength, autocomplete: 'off', autofocus: true });
  const save = h('button', { class: 'button primary', type: 'submit', data: { action: 'confirm' } }, t('library.save'));
  const problem = problemBox();
  const submit = async () => { if (await createRunner(context, problem)(save, () => context.library.rename(getEntry(), input.value))) frame.close(); };
  const frame = showDialog(context, 'recording-rename', t('library.rename'), createForm(() => void submit(),
    h('div', { class: 'field' }, h('label', { for: input.id }, t('library.rename.label')), input), problem.element, h('div', { class: 'row end' }, save)));
  input.select();
}

export function showRemoval(context: RecordingContext, text: { title: Text; subject: Text; help: Text; action: Text }, remove: () => Promise<void>): void {
  const problem = problemBox();
  const submit = async () => { if (await createRunner(context, problem)(confirm, remove)) frame.close(); };
  const confirm = h('button', { class: 'button danger', type: 'button', data: { action: 'confirm' }, on: { click: () => void submit() } }, text.action);
  const cancel = h('button', { class: 'button', type: 'button', autofocus: true, on: { click: () => frame.close() } }, t('library.cancel'));
  const frame = showDialog(context, 'recording-delete', text.title,
    h('div', { class: 'recording-form' }, h('strong', {}, text.subject), h('p', { class: 'help' }, text.help)), problem.element, h('div', { class: 'row end' }, cancel, confirm));
}

export function showTransfer(context: RecordingContext, title: Text, transfer: (address: string) => Promise<void>): void {
  const input = Object.assign(h('input', { class: 'input', id: 'recording-owner', type: 'email', maxLength: 254, autocomplete: 'off', autofocus: true }), { required: true });
  const confirm = h('button', { class: 'button primary', type: 'submit', data: { action: 'confirm' } }, t('library.transfer'));
  const problem = problemBox();
  const submit = async () => { if (await createRunner(context, problem)(confirm, () => transfer(input.value))) frame.close(); };
  const frame = showDialog(context, 'recording-transfer', t('library.transfer'), createForm(() => void submit(), h('strong', {}, title),
    h('div', { class: 'field' }, h('label', { for: input.id }, t('library.transfer.label')), input), h('p', { class: 'help' }, t('library.transfer.help')),
    problem.element, h('div', { class: 'row end' }, confirm)));
}

export function showSharing(context: RecordingContext, getEntry: () => Entry, title: Text): void {
  const { library } = context;
  const input = Object.assign(h('input', { class: 'input', id: 'recording-address', type: 'email', maxLength: 254, autocomplete: 'off', autofocus: true }), { required: true });
  const add = h('button', { class: 'button primary', type: 'submit', data: { action: 'confirm' } }, t('library.share'));
  const readers = h('ul', { class: 'recording-readers' });
  const nobody = h('p', { class: 'help', hidden: true }, t('library.share.nobody'));
  const problem = problemBox();
  const run = createRunner(context, problem);

  const createReader = async (id: string) => {
    const person = await library.findPerson(id);
    const remove = h('button', { class: 'button small', type: 'button', data: { action: 'unshare' } }, t('library.share.remove'));
    remove.addEventListener('click', () => void run(remove, () => library.unshare(getEntry(), id)).then(drawReaders));
    return h('li', {}, h('div', {}, h('strong', {}, person ? raw(person.name) : t('library.unknownAccount')), h('span', { class: 'help' }, raw(person?.email ?? id))), remove);
  };
  const drawReaders = async () => {
    try {
      const rows = await Promise.all((await library.listReaders(getEntry())).map(createReader));
      setChildren(readers, rows);
      readers.hidden = rows.length === 0;
      nobody.hidden = !readers.hidden;
    } catch (e) {
      problem.show(failureOf(e).code);
    }
  };
  const submit = async () => {
    if (await run(add, () => library.share(getEntry(), input.value))) input.value = '';
    input.focus();
    await drawReaders();
  };
  showDialog(context, 'recording-share', t('library.share'), createForm(() => void submit(), h('strong', {}, title),
    h('div', { class: 'field' }, h('label', { for: input.id }, t('library.share.label')), h('div', { class: 'recording-address' }, input, add)),
    h('p', { class: 'help' }, t('library.share.help'))), problem.element, h('section', {}, h('h3', {}, t('library.share.readers')), readers, nobody));
  void drawReaders();
}
