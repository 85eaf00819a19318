// The files of a draft: attaching them by button, paste and drop, and the progress of their uploads.

import { describeError, m } from '../../ui/text/messaging';
import { h, setAttribute, setChildren, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { maxFiles } from '../../lib/messaging/attachment';
import type { Attachment } from '../../lib/messaging/attachment';
import type { Space } from '../../lib/messaging/space';
import type { Upload } from '../../lib/messaging/upload';
import { PartCache, iconButton, textButton } from './context';
import type { Context, Part } from './context';
import { formatSize, renderFileName } from './filecards';

interface Item { readonly key: string; readonly upload: Upload }

/** The uploads by space and thread. They continue while another space is open. */
const drafts = new WeakMap<Space, Map<number, Item[]>>();

export class Tray implements Part {
  readonly element = h('ul', { class: 'msg-tray', label: m('attachments') });
  readonly button: HTMLButtonElement;
  readonly picker = Object.assign(h('input', { type: 'file', hidden: true }), { multiple: true });
  private readonly context: Context;
  private readonly space: Space;
  private readonly items: Item[];
  private readonly rows = new PartCache<Part>();
  private enabled = true;

  constructor(context: Context, space: Space, thread: number) {
    this.context = context;
    this.space = space;
    const ofSpace = drafts.get(space) ?? new Map<number, Item[]>();
    this.items = ofSpace.get(thread) ?? [];
    drafts.set(space, ofSpace.set(thread, this.items));
    this.button = iconButton('attach', m('attach'), 'attach', () => this.picker.click());
    this.picker.addEventListener('change', () => {
      this.add([...this.picker.files ?? []]);
      this.picker.value = '';
    });
  }

  get isEmpty(): boolean {
    return this.items.length === 0;
  }

  get isComplete(): boolean {
    return this.items.every(({ upload }) => upload.state === 'complete');
  }

  /** An edit cannot change the files of a message. */
  setEnabled(enabled: boolean): void {
    this.enabled = enabled;
    this.button.hidden = !enabled;
    this.update();
  }

  /** Accepts files that are dropped on an element or pasted in it. */
  listen(target: HTMLElement): void {
    const carriesFiles = (e: DragEvent): boolean => e.dataTransfer?.types.includes('Files') ?? false;
    target.dataset['drop'] = m('dropFiles');
    target.addEventListener('dragover', (e) => {
      if (!carriesFiles(e)) return;
      e.preventDefault();
      target.classList.toggle('dropping', this.enabled);
    });
    target.addEventListener('dragleave', (e) => { if (!target.contains(e.relatedTarget as Node | null)) target.classList.remove('dropping'); });
    target.addEventListener('drop', (e) => {
      if (!carriesFiles(e)) return;
      e.preventDefault();
      target.classList.remove('dropping');
      this.add([...e.dataTransfer?.files ?? []]);
    });
    target.addEventListener('paste', (e) => {
      const { files = [], types = [] } = e.clipboardData ?? {};
      // Office programs add an image of the copied text.
      if (files.length === 0 || (types.includes('text/plain') && types.includes('text/html'))) return;
      e.preventDefault();
      this.add([...files]);
    });
  }

  update(): void {
    this.element.hidden = this.isEmpty || !this.enabled;
    setChildren(this.element, this.rows.sync(this.items, ({ key }) => key, (item) => this.renderItem(item)).map((row) => row.element));
  }

  /** Empties the tray for `send`, and refills it if that reports a failure. */
  async submit(send: (files: Attachment[]) => Promise<boolean>): Promise<boolean> {
    const items = this.items.splice(0);
    this.context.redraw();
    if (await send(await Promise.all(items.map(({ upload }) => upload.finish())))) return true;
    this.items.unshift(...items);
    this.context.redraw();
    return false;
  }

  private add(files: readonly File[]): void {
    if (!this.enabled) return;
    const room = Math.max(0, maxFiles - this.items.length);
    if (files.length > room) this.context.app.notice(m('tooManyFiles', { count: maxFiles }), 'warn');
    this.items.push(...files.slice(0, room).map((file) => ({ key: crypto.randomUUID(), upload: this.space.files.upload(file) })));
    this.context.redraw();
    this.focusInput();
  }

  private remove(item: Item): void {
    if (!this.items.includes(item)) return;
    this.items.splice(this.items.indexOf(item), 1);
    void item.upload.cancel();
    this.context.redraw();
    this.focusInput();
  }

  private focusInput(): void {
    this.button.form?.querySelector('textarea')?.focus();
  }

  private renderItem(item: Item): Part {
    const { upload, upload: { name, size } } = item;
    const status = h('span', { class: 'help' });
    const alert = h('span', { role: 'alert' });
    const bar = h('progress', { label: m('uploading', { name }) });
    const resume = textButton(m('retry'), 'resume-upload', () => void upload.finish().catch(() => {})); // the row shows the error
    const element = h('li', { class: 'msg-file-line' }, icon('file'), h('span', { class: 'msg-file-text' }, renderFileName(name), status, alert, bar),
      resume, iconButton('close', m('removeFile', { name }), 'cancel-upload', () => this.remove(item)));
    return {
      element,
      update() {
        const { state, stored, error } = upload;
        element.dataset['state'] = state;
        status.hidden = state === 'failed';
        alert.hidden = state !== 'failed';
        resume.hidden = alert.hidden || error === 'file_too_large';
        bar.hidden = state === 'failed' || state === 'complete';
        if (stored > 0) setAttribute(bar, 'value', String(stored / size));
        if (error) setText(alert, describeError(error));
        setText(status, state === 'complete' ? formatSize(size) : m(state === 'waiting' ? 'uploadWaiting' : 'fileProgress', { done: formatSize(stored), size: formatSize(size) }));
      },
    };
  }
}
