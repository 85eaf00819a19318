// The frame of every dialog: a title that stays, a way out, and what it is about.

import { t } from './i18n';
import type { Text } from './i18n';
import { h } from './dom';
import type { Child } from './dom';
import { icon } from './icons';

export interface Dialog {
  element: HTMLDialogElement;
  show(open: boolean): void;
}

/** closed: by whatever way the person left it. */
export function dialog(name: string, title: Text, closed: () => void, ...body: Child[]): Dialog {
  const id = `dialog-${name}`;
  const element = h('dialog', { class: 'dialog', data: { dialog: name }, on: { close: closed } },
    h('header', { class: 'dialog-head' }, h('h2', { id }, title),
      h('button', { class: 'plain', type: 'button', label: t('control.close'), title: t('control.close'), data: { action: 'close' }, on: { click: () => element.close() } }, icon('close'))),
    h('div', { class: 'dialog-body' }, ...body));
  element.setAttribute('aria-labelledby', id);
  // A click beside it, not one that only ends there.
  element.addEventListener('pointerdown', (e) => e.target === element && outside(element, e) && element.close());
  return {
    element,
    show(open) {
      if (open && !element.open) element.showModal();
      if (!open && element.open) element.close();
    },
  };
}

function outside(element: HTMLElement, { clientX, clientY }: PointerEvent): boolean {
  const { left, right, top, bottom } = element.getBoundingClientRect();
  return clientX < left || clientX > right || clientY < top || clientY > bottom;
}
