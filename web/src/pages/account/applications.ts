// The section of the account page that lists and revokes the authorized applications.

import { failureOf } from '../../lib/api';
import type { App } from '../meeting/app';
import { ago, raw, t } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { problemBox } from '../../ui/parts';
import { describeScope, listApprovals, revokeApproval } from './oauth';
import type { Approval } from './oauth';

/** Reports whether a device is that of an application, which this section lists instead. */
export function isApplicationDevice(id: string): boolean {
  return id.startsWith('di_');
}

/** The section is hidden unless the user has authorized an application. */
export function applicationList(app: App): { element: HTMLElement; load(): Promise<void> } {
  const list = h('ul', { class: 'applications' });
  const problem = problemBox();
  const element = h('section', { class: 'card stack', hidden: true },
    h('h2', {}, t('oauth.list')), h('p', { class: 'help' }, t('oauth.list.text')), list, problem.element);
  const report = (e: unknown): void => {
    if (!app.account.state.user) return;
    element.hidden = false;
    problem.show(failureOf(e).code);
  };
  const load = async (): Promise<void> => {
    const approvals = [...await listApprovals(app.account)].sort((a, b) => Date.parse(b.created) - Date.parse(a.created));
    problem.show('');
    list.replaceChildren(...approvals.map(renderRow));
    element.hidden = approvals.length === 0;
  };
  const revoke = async ({ id, name }: Approval): Promise<void> => {
    await revokeApproval(app.account, id);
    await load();
    app.notice(t('oauth.revoked', { name }));
  };
  const renderRow = (approval: Approval): HTMLElement => h('li', { data: { approval: approval.id } },
    h('div', {},
      h('span', { class: 'device-name' }, raw(approval.name)),
      h('span', { class: 'help' }, t('oauth.list.since', { when: ago(new Date(approval.created)) })),
      h('ul', {}, ...(approval.scope?.split(' ') ?? ['gateway']).map((scope) => h('li', {}, describeScope(scope))))),
    h('button', {
      class: 'button small', type: 'button', label: t('oauth.revoke.named', { name: approval.name }), data: { action: 'revoke' },
      on: { click: () => void revoke(approval).catch(report) },
    }, t('oauth.revoke')));
  return { element, load: () => load().catch(report) };
}
