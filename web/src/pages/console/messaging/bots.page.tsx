import type { VNode } from 'preact';
import { groupApprovals } from '../../../lib/account/approvals';
import { consoleText } from '../../../ui/text/console';
import { accountChoices, isAdministrator, lookUpNames, toPage } from '../accounts/names';
import { NameCell, ViewTabs, accountManagers, formatLastActive } from '../accounts/parts';
import { Picker, formatChoice } from '../accounts/picker';
import type { Identity } from '../api/schema';
import { hasPermission } from '../session';
import {
  Badge, Button, Card, Checkbox, Dialog, DocumentDialog, DocumentForm, FormDialog, Loaded, PageHeader, PagedTable, TextArea, TextField, api, common,
  confirmAction, definePage, formatDate, formatNumber, openDialog, useDocumentForm, useForm, useQuery,
} from '../ui';
import type { PageProps, PageRequest } from '../ui';

const grants = consoleText('appliance/grants');
const shared = consoleText('accounts/shared');
const t = consoleText('messaging/bots');

type Kind = 'bots' | 'integrations';
type Program = Pick<Identity['Bot'], 'id' | 'name' | 'allowed'>;

export function AllowedBadge({ allowed }: { allowed: boolean }): VNode {
  return <Badge tone={allowed ? 'good' : 'danger'}>{t(allowed ? 'allowed' : 'denied')}</Badge>;
}

export function AllowButton({ kind, isOAuth, program: { id, name, allowed } }: { kind: Kind; isOAuth?: boolean; program: Program }): VNode {
  const change = (): Promise<unknown> => api.put(`/v1/${kind}/{id}`, { path: { id }, body: { allowed: !allowed } });
  if (!allowed) return <Button small action="allow" onClick={change}>{t('allow')}</Button>;
  const message = t(`denyMessage.${isOAuth ? 'oauth' : kind}`);
  return <Button small action="deny" onClick={() => confirmAction({ title: t('denyTitle', { name }), message, label: t('deny'), run: change })}>{t('deny')}</Button>;
}

function OwnerCell({ owner = '', ownerEmail }: { owner?: string; ownerEmail: string }): VNode {
  const { data: deleted } = useQuery(async () => (owner && !ownerEmail ? (await lookUpNames([owner])).get(owner) : undefined), [owner, ownerEmail]);
  if (deleted) return <NameCell name={formatChoice(deleted)} detail={deleted.detail} />;
  return <>{ownerEmail || (owner ? t('deletedOwner') : shared('none'))}</>;
}

function BotStatus({ bot: { allowed, keyEnded } }: { bot: Identity['Bot'] }): VNode {
  if (!allowed || !keyEnded) return <AllowedBadge allowed={allowed} />;
  return <NameCell name={<Badge tone="warning">{t('keyEnded')}</Badge>} detail={grants.value('ended', keyEnded)} />;
}

function DeleteButton({ kind, program: { id, name } }: { kind: Kind; program: Program }): VNode | null {
  const run = (): Promise<unknown> => api.delete(`/v1/${kind}/{id}`, { path: { id } });
  const confirm = (): void => confirmAction({ title: t('deleteTitle', { name }), message: t(`deleteMessage.${kind}`), label: common('delete'), run });
  return isAdministrator() ? <Button small variant="danger" action="delete" onClick={confirm}>{common('delete')}</Button> : null;
}

function BotUsersDialog({ bot }: { bot: Identity['Bot'] }): VNode {
  const load = async ({ cursor, limit }: PageRequest): Promise<{ rows: readonly { account: string; spaces: number; label?: string; detail?: string }[]; next?: string }> => {
    const { users } = await api.get('/admin/v1/messaging/bots/{account}/users', { path: { account: `${bot.id}@${bot.domain}` }, query: { after: cursor, limit: limit + 1 } });
    const names = await lookUpNames(users.map((user) => user.account));
    return toPage(users.map((user) => ({ ...user, ...names.get(user.account) })), limit, (user) => user.account);
  };
  return (
    <Dialog title={t('usersOf', { name: bot.name })}>
      <PagedTable label={shared('users')} load={load} pageSize={10} rowKey={(row) => row.account} empty={t('noUsers')}
        columns={[
          { header: shared('user'), cell: (row) => <NameCell name={row.label ?? row.account} detail={row.detail} /> },
          { header: t('sharedSpaces'), kind: 'number', cell: (row) => formatNumber(row.spaces) },
        ]} />
    </Dialog>
  );
}

function TransferDialog({ bot: { id, name } }: { bot: Identity['Bot'] }): VNode {
  const form = useForm({ to: [] as readonly string[] });
  const { to: [owner = ''] } = form.values;
  const submit = (): Promise<unknown> => api.post('/v1/bots/{id}/transfer', { path: { id }, body: { to: owner.replace(/@.*/, '') } });
  return (
    <FormDialog title={t('transferTitle', { name })} submitLabel={t('transfer')} onSubmit={submit}>
      <Picker label={t('newOwner')} help={t('newOwnerHelp')} required source={accountChoices} {...form.bind('to')} onChange={(ids) => form.set({ to: ids.slice(-1) })} />
    </FormDialog>
  );
}

function Bots(): VNode {
  return (
    <PagedTable label={t('bots')} empty={t('noBots')} emptyHint={t('noBotsHint')}
      load={async ({ cursor, limit }) => toPage((await api.get('/v1/bots', { query: { after: cursor, limit: limit + 1 } })).bots, limit, (row) => row.id)}
      rowKey={(row) => row.id}
      columns={[
        { header: common('name'), cell: (row) => <NameCell name={row.name} detail={row.id} /> },
        { header: t('owner'), cell: (row) => <OwnerCell {...row} /> },
        { header: common('status'), cell: (row) => <BotStatus bot={row} /> },
        { header: shared('lastActive'), kind: 'nowrap', cell: (row) => formatLastActive(row.seen) },
      ]}
      actions={(row) => (
        <>
          {hasPermission('messaging:read') && <Button small action="users" onClick={() => openDialog(<BotUsersDialog bot={row} />)}>{shared('users')}</Button>}
          {isAdministrator() && <Button small action="transfer" onClick={() => openDialog(<TransferDialog bot={row} />)}>{t('transfer')}</Button>}
          <AllowButton kind="bots" program={row} />
          <DeleteButton kind="bots" program={row} />
        </>
      )} />
  );
}

export function ApprovalsDialog({ id, name }: { id: string; name: string }): VNode {
  const load = async ({ cursor, limit }: PageRequest) => {
    const { approvals } = await api.get('/v1/integrations/{id}/approvals', { path: { id }, query: { after: cursor, limit: limit + 1 } });
    const { rows, next } = toPage(approvals, limit, (row) => row.id);
    return { rows: groupApprovals(rows, (row) => row.user), next };
  };
  const confirmRevocation = (approval: Identity['Approval']): void => confirmAction({
    title: t('revokeTitle', { name, email: approval.email }), message: t('revokeMessage'), label: t('revoke'),
    run: () => api.delete('/v1/approvals/{id}', { path: { id: approval.id }, query: { all: true } }).then(() => openDialog(<ApprovalsDialog id={id} name={name} />)),
  });
  return (
    <Dialog wide title={t('usersOf', { name })}>
      <PagedTable label={shared('users')} load={load} rowKey={(row) => row.id} empty={t('noUsers')}
        columns={[{ header: shared('user'), cell: (row) => row.email }, { header: t('approved'), kind: 'nowrap', cell: (row) => formatDate(row.created) }]}
        actions={(row) => <Button small variant="danger" action="revoke" onClick={() => confirmRevocation(row)}>{t('revoke')}</Button>} />
    </Dialog>
  );
}

function Integrations(): VNode {
  return (
    <PagedTable label={t('integrations')} empty={t('noIntegrations')} emptyHint={t('noIntegrationsHint')}
      load={async ({ cursor, limit }) => toPage((await api.get('/v1/integrations', { query: { after: cursor, limit: limit + 1 } })).integrations, limit, (row) => row.id)}
      rowKey={(row) => row.id}
      columns={[
        { header: common('name'), cell: (row) => <NameCell name={row.name} detail={row.id} /> },
        { header: t('owner'), cell: (row) => <OwnerCell {...row} /> },
        { header: common('status'), cell: (row) => <AllowedBadge allowed={row.allowed} /> },
        { header: shared('users'), kind: 'number', cell: (row) => formatNumber(row.users) },
      ]}
      actions={(row) => (
        <>
          <Button small action="users" onClick={() => openDialog(<ApprovalsDialog id={row.id} name={row.name} />)}>{shared('users')}</Button>
          <AllowButton kind="integrations" isOAuth={row.oauth} program={row} />
          <DeleteButton kind="integrations" program={row} />
        </>
      )} />
  );
}

function ListingDialog({ app }: { app: Identity['App'] }): VNode {
  const path = { id: app.id };
  const form = useDocumentForm({
    name: 'app', document: app, toValues: ({ name, description, listed }) => ({ name, description, listed }),
    read: () => api.read('/v1/apps/{id}', { path }),
    save: ({ changes, version }) => api.put('/v1/apps/{id}', { path, body: changes, version }),
  });
  return (
    <DocumentDialog form={form} title={app.name}>
      <TextField label={common('name')} required maxLength={64} disabled={!isAdministrator()} {...form.bind('name')} />
      <TextArea label={t('appDescription')} maxLength={500} disabled={!isAdministrator()} {...form.bind('description')} />
      <Checkbox label={t('listed')} help={t('listedHelp')} {...form.bind('listed')} />
    </DocumentDialog>
  );
}

function ListingBadge({ app: { allowed, stopped, listed } }: { app: Identity['App'] }): VNode {
  if (!allowed) return <AllowedBadge allowed={false} />;
  return stopped ? <Badge tone="warning">{t('keyEnded')}</Badge> : <Badge tone={listed ? 'good' : 'neutral'}>{t(listed ? 'shown' : 'hidden')}</Badge>;
}

function Catalog(): VNode {
  return (
    <PagedTable label={t('catalog')} empty={t('noApps')} rowKey={(row) => row.id}
      load={async ({ cursor, limit }: PageRequest) => toPage((await api.get('/v1/apps', { query: { view: 'all', after: cursor, limit: limit + 1 } })).apps, limit, (row: Program) => row.id)}
      columns={[
        { header: common('name'), cell: (row) => <NameCell name={row.name} detail={row.description} /> },
        { header: t('kind'), cell: (row) => t(`kind.${row.kind}`) },
        { header: t('owner'), cell: (row) => <OwnerCell {...row} /> },
        { header: common('status'), cell: (row) => <ListingBadge app={row} /> },
      ]}
      actions={(row) => (
        <>
          <Button small action="edit" onClick={() => openDialog(<ListingDialog app={row} />)}>{common('edit')}</Button>
          <AllowButton kind={row.kind === 'bot' ? 'bots' : 'integrations'} isOAuth={row.kind === 'oauth'} program={row} />
        </>
      )} />
  );
}

function PolicyForm({ policy }: { policy: Identity['BotPolicy'] }): VNode {
  const form = useDocumentForm({
    name: 'bot-policy', document: policy, read: () => api.read('/v1/bot-policy'), toValues: ({ allowNew }) => ({ allowNew }),
    save: ({ values, version }) => api.put('/v1/bot-policy', { body: values, version }),
  });
  return (
    <DocumentForm form={form}>
      <Checkbox label={t('allowNew')} help={t('allowNewHelp')} {...form.bind('allowNew')} />
    </DocumentForm>
  );
}

function Policy(): VNode {
  const query = useQuery(() => api.get('/v1/bot-policy'));
  return <Card><Loaded query={query}>{(policy) => <PolicyForm policy={policy} />}</Loaded></Card>;
}

function Programs({ parameters: [view = ''] }: PageProps): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <ViewTabs page="bots" label={t('title')} view={view} views={[['', t('bots')], ['integrations', t('integrations')], ['catalog', t('catalog')], isAdministrator() && ['policy', t('policy')]]} />
      {view === 'integrations' ? <Integrations /> : view === 'catalog' ? <Catalog /> : view === 'policy' ? <Policy /> : <Bots />}
    </>
  );
}

export default definePage({
  id: 'bots', section: 'messaging', order: 30, title: () => t('title'), component: Programs,
  access: (principal) => (principal.features.includes('messaging') ? accountManagers(principal) : 'none'),
});
