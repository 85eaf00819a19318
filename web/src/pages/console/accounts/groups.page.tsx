import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { Failure } from '../../../lib/api';
import {
  Button, Card, FormDialog, Loaded, PageHeader, PagedTable, TextField, api, common, confirmAction, definePage, formatNumber, navigate, openDialog, pageLink, useForm, useQuery,
} from '../ui';
import type { PageProps } from '../ui';
import { FeatureCard } from './features';
import { confirmRemoval } from './groupmembers';
import { accountChoices, toPage } from './names';
import { NameCell, StateBadge, administrators } from './parts';
import { Picker } from './picker';

const t = consoleText('accounts/groups');
const shared = consoleText('accounts/shared');

function CreateDialog(): VNode {
  const form = useForm({ name: '' });
  const submit = async (): Promise<void> => navigate('groups', (await api.post('/v1/groups', { body: form.values })).id);
  return <FormDialog title={t('create')} submitLabel={common('create')} onSubmit={submit}><TextField label={common('name')} required maxLength={64} {...form.bind('name')} /></FormDialog>;
}

function GroupList(): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        <Button write variant="primary" action="create" onClick={() => openDialog(<CreateDialog />)}>{t('create')}</Button>
      </PageHeader>
      <PagedTable label={t('title')} searchLabel={t('search')} empty={t('empty')}
        load={async ({ search, cursor, limit }) => toPage((await api.get('/v1/groups', { query: { search, after: cursor, limit: limit + 1 } })).groups, limit, (row) => row.name)}
        rowKey={(row) => row.id}
        columns={[
          { header: common('name'), cell: (row) => <a href={pageLink('groups', row.id)}>{row.name}</a> },
          { header: shared('id'), kind: 'code', cell: (row) => row.id },
          { header: t('members'), kind: 'number', cell: (row) => formatNumber(row.members) },
        ]} />
    </>
  );
}

function AddMembersDialog({ group }: { group: string }): VNode {
  const form = useForm({ users: [] as readonly string[] });
  const submit = async (): Promise<void> => {
    for (const account of form.values.users) await api.put('/v1/groups/{group}/members/{user}', { path: { group, user: account.replace(/@.*/, '') } });
  };
  return <FormDialog title={t('addMembers')} submitLabel={common('add')} onSubmit={submit}><Picker label={shared('users')} required source={accountChoices} {...form.bind('users')} /></FormDialog>;
}

function Members({ group, name }: { group: string; name: string }): VNode {
  return (
    <Card title={t('members')} actions={<Button write action="add-members" onClick={() => openDialog(<AddMembersDialog group={group} />)}>{t('addMembers')}</Button>}>
      <PagedTable label={t('members')} searchLabel={shared('searchUsers')} pageSize={20} empty={t('noMembers')}
        load={async ({ search, cursor, limit }) =>
          toPage((await api.get('/v1/groups/{group}/members', { path: { group }, query: { search, after: cursor, limit: limit + 1 } })).users, limit, (row) => row.email)}
        rowKey={(row) => row.id}
        columns={[
          { header: common('name'), cell: (row) => <NameCell name={row.name} detail={row.email} href={pageLink('users', row.id)} /> },
          { header: common('status'), cell: (row) => <StateBadge state={row.state} /> },
        ]}
        actions={(row) => <Button small write action="remove" onClick={() => confirmRemoval({ id: group, name }, row)}>{shared('removeMember')}</Button>} />
    </Card>
  );
}

function GroupDetails({ group }: { group: string }): VNode {
  const query = useQuery(async () => {
    const [found] = (await api.get('/v1/group-names', { query: { ids: [group] } })).groups;
    if (!found || found.deleted) throw new Failure('not_found', group);
    return found.name;
  }, [group]);
  const confirmDeletion = (name: string): void => confirmAction({
    title: t('deleteTitle', { name }), message: t('deleteMessage'), label: common('delete'),
    run: () => api.delete('/v1/groups/{group}', { path: { group } }).then(() => navigate('groups')),
  });
  return (
    <Loaded query={query}>{(name) => (
      <>
        <PageHeader title={name} description={<code>{group}</code>} back={{ href: pageLink('groups'), label: t('title') }}>
          <Button write variant="danger" action="delete" onClick={() => confirmDeletion(name)}>{common('delete')}</Button>
        </PageHeader>
        <Members group={group} name={name} />
        <FeatureCard scope="group" id={group} />
      </>
    )}</Loaded>
  );
}

function Groups({ parameters: [group] }: PageProps): VNode {
  return group ? <GroupDetails group={group} /> : <GroupList />;
}

export default definePage({ id: 'groups', section: 'accounts', order: 20, title: () => t('title'), access: administrators, component: Groups });
