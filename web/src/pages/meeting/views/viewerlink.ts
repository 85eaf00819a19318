// The row of an encrypted viewer link in the participant list.

import type { App } from '../app';
import { t } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import { revokeViewerLink } from '../viewerlink';
import { connectorKinds } from './connectorkinds';
import { h } from '../../../ui/dom';
import { icon } from '../../../ui/icons';

export function viewerLinkRow(app: App, id: string): { element: HTMLElement; update(s: State): void } {
  const { glyph, title, note } = connectorKinds.viewers;
  const mark = h('span', { class: 'avatar broadcast' }, icon(glyph));
  mark.setAttribute('aria-hidden', 'true');
  const copy = h('button', {
    class: 'plain', type: 'button', label: t('people.watch'), title: t('people.watch'), data: { action: 'copy-viewer-link' },
    on: { click: () => void app.meetings.copyWatchLink() },
  }, icon('link'));
  const revoke = h('button', {
    class: 'plain', type: 'button', label: t('viewerLink.revoke'), title: t('viewerLink.revoke'), data: { action: 'revoke-viewer-link' },
    on: { click: () => app.confirm(id) },
  }, icon('close'));
  const cancel = h('button', { class: 'button small', type: 'button', on: { click: () => app.confirm('') } }, t('people.remove.no'));
  const question = h('div', { hidden: true },
    h('div', { class: 'confirm', role: 'alertdialog', label: t('viewerLink.revoke') },
      h('p', {}, t('viewerLink.revoke.ask')),
      h('div', { class: 'row end' }, cancel,
        h('button', { class: 'button danger small', type: 'button', data: { action: 'confirm-revoke' }, on: { click: () => void revokeViewerLink(app, id) } },
          t('viewerLink.revoke')))));
  return {
    element: h('li', { data: { participant: id } },
      h('div', { class: 'person' }, mark,
        h('div', { class: 'person-words' }, h('span', { class: 'person-name' }, t(title)), h('span', { class: 'person-notes' }, t(note))), copy, revoke),
      question),
    update(s) {
      copy.hidden = revoke.hidden = s.role !== 'host';
      const isAsked = s.confirming === id;
      if (isAsked && question.hidden) requestAnimationFrame(() => cancel.focus());
      question.hidden = !isAsked;
    },
  };
}
