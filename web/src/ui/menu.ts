// A menu that opens from a button: made anew each time it opens, gone when
// something was chosen or the person looks elsewhere.

import type { Text } from './i18n';
import { h } from './dom';
import { icon } from './icons';
import type { Icon } from './icons';

export interface Item {
  label: Text;
  action: string; // for tests
  glyph?: Icon;
  note?: Text;
  checked?: boolean; // one of several; left out: it does something
  toggle?: boolean; // on or off by itself
  danger?: boolean;
  run(): void;
}
/** An item, some side by side, what a group of them is about, or null for a line between two groups. */
export type Entry = Item | { row: readonly Item[] } | { head: Text } | null;

const margin = 12;

/** Makes a button open a menu. The menu is to be placed beside it in the document. */
export function menuFor(button: HTMLButtonElement, label: Text, entries: () => readonly Entry[]): HTMLElement {
  const menu = h('div', { class: 'menu', role: 'menu', label });
  menu.popover = 'auto';
  button.popoverTargetElement = menu;
  button.setAttribute('aria-haspopup', 'menu');
  button.setAttribute('aria-expanded', 'false');
  menu.addEventListener('beforetoggle', (e) => {
    const open = e.newState === 'open';
    button.setAttribute('aria-expanded', String(open));
    if (!open) return;
    menu.replaceChildren(...entries().map((entry) => draw(entry, menu)));
    (menu.querySelector<HTMLElement>('[role=menuitemradio][aria-checked="true"]') ?? menu.querySelector<HTMLElement>('button'))?.setAttribute('autofocus', '');
    place(menu, button.getBoundingClientRect());
  });
  menu.addEventListener('toggle', (e) => e.newState === 'closed' && menu.replaceChildren());
  menu.addEventListener('keydown', (e) => walk(e, menu));
  return menu;
}

function draw(entry: Entry, menu: HTMLElement): HTMLElement {
  if (!entry) return h('hr', { class: 'menu-line' });
  if ('head' in entry) return h('div', { class: 'menu-head', role: 'presentation' }, entry.head);
  if ('row' in entry) return h('div', { class: 'menu-row', role: 'group' }, ...entry.row.map((item) => draw(item, menu)));
  const { label, action, glyph, note, checked, toggle, danger, run } = entry;
  const item = h('button', {
    class: `menu-item${danger ? ' danger' : ''}`, type: 'button', role: checked === undefined ? 'menuitem' : toggle ? 'menuitemcheckbox' : 'menuitemradio', tabIndex: -1, data: { action },
    on: {
      click: () => {
        menu.hidePopover(); // first: the focus goes back to the button, and from there where the action wants it
        run();
      },
    },
  }, glyph ? icon(glyph) : h('span'), h('span', {}, label, note !== undefined && h('span', { class: 'menu-note' }, note)), checked === true && icon('check'));
  if (checked !== undefined) item.setAttribute('aria-checked', String(checked));
  return item;
}

// On the side of the button where there is more room. Phones have it at the lower edge, by the style sheet.
function place(menu: HTMLElement, { left, right, top, bottom }: DOMRect): void {
  const above = top > innerHeight - bottom;
  const toRight = left + right < innerWidth;
  const at = (side: string, pixels: number | null) => menu.style.setProperty(side, pixels === null ? 'auto' : `${Math.max(margin, Math.round(pixels))}px`);
  at('top', above ? null : bottom + 8);
  at('bottom', above ? innerHeight - top + 8 : null);
  at('left', toRight ? left : null);
  at('right', toRight ? null : innerWidth - right);
  menu.style.setProperty('max-height', `${Math.round(above ? top : innerHeight - bottom) - 8 - margin}px`);
}

function walk(e: KeyboardEvent, menu: HTMLElement): void {
  e.stopPropagation(); // the keys of the meeting are not meant
  const items = [...menu.querySelectorAll<HTMLElement>('button')];
  const at = items.indexOf(document.activeElement as HTMLElement);
  const to: Record<string, number> = {
    ArrowDown: (at + 1) % items.length, ArrowRight: (at + 1) % items.length,
    ArrowUp: (at + items.length - 1) % items.length, ArrowLeft: (at + items.length - 1) % items.length, Home: 0, End: items.length - 1,
  };
  if (e.key === 'Tab') menu.hidePopover();
  const next = to[e.key];
  if (next === undefined) return;
  e.preventDefault();
  items[next]?.focus();
}
