// The applications that the user has authorized.

import type { VNode } from 'preact';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useQuery } from '../../../ui/components/query';
import { ago } from '../../../ui/i18n';
import { t } from '../../../ui/text/account';
import type { HostProps } from '../host';
import { describeScope, listApprovals, revokeApproval } from '../oauth/api';
import type { Approval } from '../oauth/api';
import { Section, useRowActions } from './parts';

function ApplicationRow({ approval: { id, name, created, scope = 'gateway' }, onRevoke }: { approval: Approval; onRevoke: () => Promise<void> }): VNode {
  return (
    <li data-approval={id}>
      <div>
        <span class="device-name">{name}</span>
        <span class="help">{t('oauth.list.since', { when: ago(new Date(created)) })}</span>
        <ul>{scope.split(' ').map((token) => <li key={token}>{describeScope(token)}</li>)}</ul>
      </div>
      <Button small action="revoke" aria-label={t('oauth.revoke.named', { name })} onClick={onRevoke}>{t('oauth.revoke')}</Button>
    </li>
  );
}

export function ApplicationsSection({ app }: HostProps<'account' | 'notice'>): VNode | null {
  const { data: approvals = [], error } = useQuery(async () => [...await listApprovals(app.account)].sort((a, b) => Date.parse(b.created) - Date.parse(a.created)));
  const actions = useRowActions();
  if (approvals.length === 0 && !error) return null;
  const revokeAccess = ({ id, name }: Approval): Promise<void> => actions.run(async () => {
    await revokeApproval(app.account, id);
    app.notice(t('oauth.revoked', { name }));
  });
  return (
    <Section title={t('oauth.list')} help={t('oauth.list.text')}>
      <ul class="applications">{approvals.map((approval) => <ApplicationRow key={approval.id} approval={approval} onRevoke={() => revokeAccess(approval)} />)}</ul>
      <ErrorNotice error={actions.error ?? error} />
    </Section>
  );
}
