// The dialog in which a host resets a room's links.

import { failureOf, post } from '../../../lib/api';
import type { App } from '../app';
import { hostToken, replaceHost } from '../../../lib/hosttokens';
import { errorText, t } from '../../../ui/i18n';
import { resetLinksText } from '../../../ui/text/resetlinks';
import type { ResetLinksReply, ResetLinksRequest } from '../../../lib/wire';
import { dialog } from '../../../ui/dialog';
import { h, setText } from '../../../ui/dom';

export function showResetDialog(app: App, room: string): void {
  const reset = async (): Promise<void> => {
    confirm.disabled = true;
    try {
      const request: ResetLinksRequest = { hostToken: hostToken(room) ?? '' };
      const reply = await post<ResetLinksReply>(`/api/v1/meetings/${encodeURIComponent(room)}/reset-links`, request);
      await replaceHost(room, reply.hostToken);
      app.meetings.refresh();
      frame.show(false);
      app.notice(t('links.reset.done'));
    } catch (e) {
      const { code } = failureOf(e);
      setText(problem, code === 'unauthorized' || code === 'token_expired' ? resetLinksText('refused') : errorText(code).message);
      problem.hidden = confirm.disabled = false;
    }
  };
  const problem = h('p', { class: 'help warn', role: 'alert', hidden: true });
  const cancel = h('button', { class: 'button', type: 'button', data: { action: 'cancel' }, on: { click: () => frame.show(false) } }, t('people.remove.no'));
  const confirm = h('button', { class: 'button danger', type: 'button', data: { action: 'reset-confirm' }, on: { click: () => void reset() } }, resetLinksText('confirm'));
  const frame = dialog('reset-links', t('links.reset'), () => frame.element.remove(),
    h('div', { class: 'stack' }, h('p', {}, resetLinksText('stops')), h('p', {}, resetLinksText('stays')), problem, h('div', { class: 'row end' }, cancel, confirm)));
  document.body.append(frame.element);
  frame.show(true);
  cancel.focus();
}
