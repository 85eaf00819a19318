// Approving integrations of the API gateway, and revoking approvals and OAuth grants.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { groupApprovals } from '../../lib/account/approvals';
import { requireExport } from '../../lib/account/restriction';
import { Failure } from '../../lib/api';
import type { Identity } from '../../lib/schema';
import { Button } from '../../ui/components/button';
import { Dialog, FormDialog } from '../../ui/components/dialog';
import { Checkbox, TextField } from '../../ui/components/fields';
import { Form } from '../../ui/components/form';
import { useQuery } from '../../ui/components/query';
import { ago } from '../../ui/i18n';
import { t } from '../../ui/text/account';
import { a } from '../../ui/text/apps';
import { callIdentity, findIntegration } from './api';
import type { App } from './api';
import { AccessList, Card, CardList, CopyField, SecretDialog, usePage } from './parts';

export function ApprovalDialog({ integration: { id, name, ownerEmail } }: { integration: Pick<App, 'id' | 'name' | 'ownerEmail'> }): VNode {
  const { actor, showDialog } = usePage();
  const [members, setMembers] = useState(false);
  const issueToken = async (): Promise<void> => {
    requireExport(); // a token would take messages out of a restricted device
    const token = await actor.approveIntegration(id, members);
    showDialog(<SecretDialog title={name} help={a('token.help')}><CopyField name="token" label={a('token')} value={token} /></SecretDialog>);
  };
  return (
    <FormDialog name="approve" title={a('approve.title', { app: name })} submitLabel={a('approve')} onSubmit={issueToken}>
      <p class="help">{ownerEmail ? a('owner.email', { email: ownerEmail }) : a('owner.none')}</p>
      <p>{actor.bot ? a('approve.asBot', { app: actor.bot.name }) : a('approve.asUser')}</p>
      <AccessList kind="integration" />
      <Checkbox name="members" label={a('approve.members')} help={a('approve.members.help')} value={members} onChange={setMembers} />
    </FormDialog>
  );
}

function LookupDialog(): VNode {
  const { actor, showDialog } = usePage();
  const [id, setId] = useState('');
  const showApproval = async (): Promise<void> => {
    const integration = await findIntegration(actor, id.trim());
    if (!integration?.allowed || integration.oauth) throw new Failure('no_integration');
    showDialog(<ApprovalDialog integration={integration} />);
  };
  return (
    <Dialog name="approve-id" title={a('approve.byId')} initialFocus={['input']}>
      <Form validate submitLabel={a('continue')} onSubmit={showApproval}>
        <TextField name="integration" label={a('approve.id')} help={a('approve.id.help')} required maxLength={64} value={id} onChange={setId} />
      </Form>
    </Dialog>
  );
}

export function Grants(): VNode {
  const { shell, actor, showDialog, confirm } = usePage();
  // An OAuth application has one row. Each token of an integration has its own, with the ID that starts it, so that it can be replaced.
  const query = useQuery(async () => {
    const { approvals } = await callIdentity<Identity['Approvals']>(actor, 'GET', '/approvals');
    return groupApprovals(approvals, ({ id, integration, scope }) => (scope ? integration : id));
  });
  const confirmRevocation = (id: string, name: string, isOAuth: boolean): void => confirm({
    title: t('oauth.revoke.named', { name }), message: a(isOAuth ? 'revoke.text' : 'revoke.token'), label: t('oauth.revoke'),
    run: () => callIdentity(actor, 'DELETE', `/approvals/${id}?all=${isOAuth}`),
  });
  return (
    <>
      <p class="help">{a('grants.help')}</p>
      {shell.account.allows('bots') && <div><Button small action="approve-id" onClick={() => showDialog(<LookupDialog />)}>{a('approve.byId')}</Button></div>}
      <CardList query={query} empty={a('grants.empty')}>
        {({ id, name, created, scope }) => (
          <Card key={id} name={name} note={<>{t('oauth.list.since', { when: ago(new Date(created)) })}{!scope && <> · <code>{id}</code></>}</>}
            actions={<Button small action="revoke" onClick={() => confirmRevocation(id, name, Boolean(scope))}>{t('oauth.revoke')}</Button>}>
            <AccessList kind={scope ? 'oauth' : 'integration'} scopes={scope?.split(' ')} />
          </Card>
        )}
      </CardList>
    </>
  );
}
