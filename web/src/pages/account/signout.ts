// Signing out erases the outbox of messaging, so the user confirms it while messages are unsent.

import { t } from '../../ui/i18n';
import type { OutboxStore } from '../../lib/messaging/outboxstore';
import { dialog } from '../../ui/dialog';
import { h } from '../../ui/dom';
import type { Account } from '../../lib/account/account';

/** Resolves to whether to sign out. It asks only if this browser has unsent messages. */
export async function confirmSignOut(account: Account): Promise<boolean> {
  const { length: count } = await account.remote<OutboxStore, 'list'>('outbox').list().catch(() => []); // a damaged outbox must not prevent a sign-out
  if (count === 0) return true;
  return new Promise((resolve) => {
    const answer = (confirmed: boolean): void => {
      resolve(confirmed);
      frame.show(false);
      frame.element.remove();
    };
    const stay = h('button', { class: 'button', type: 'button', data: { action: 'cancel' }, on: { click: () => answer(false) } }, t('account.unsent.stay'));
    const leave = h('button', { class: 'button danger', type: 'button', data: { action: 'confirm' }, on: { click: () => answer(true) } }, t('account.unsent.discard'));
    const frame = dialog('unsent', t('account.unsent.title'), () => answer(false),
      h('div', { class: 'stack' }, h('p', {}, t(count === 1 ? 'account.unsent.one' : 'account.unsent.many', { count })), h('div', { class: 'row end' }, stay, leave)));
    document.body.append(frame.element);
    frame.show(true);
    stay.focus();
  });
}
