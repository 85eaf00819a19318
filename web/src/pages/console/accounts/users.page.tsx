import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { PageHeader, PagedTable, SelectField, api, common, definePage, pageLink, useForm } from '../ui';
import type { PageProps } from '../ui';
import { InviteButton, Invitations } from './invitations';
import { isAdministrator, toPage } from './names';
import { NameCell, RoleBadges, StateBadge, ViewTabs, accountManagers, formatLastActive } from './parts';
import { roles } from './roles';
import { OwnershipTransfer } from './transfer';
import { UserDetails } from './user';
import { UserImport } from './userimport';

const shared = consoleText('accounts/shared');
const transfer = consoleText('accounts/transfer');
const t = consoleText('accounts/users');

function UserList(): VNode {
  const filter = useForm({ role: '', state: '' as '' | 'active' | 'disabled' });
  const { role, state } = filter.values;
  return (
    <PagedTable label={t('title')} searchLabel={shared('searchUsers')} dependencies={[role, state]} empty={common('noMatches')}
      load={async ({ search, cursor, limit }) =>
        toPage((await api.get('/v1/users', { query: { search, role, state: state || undefined, after: cursor, limit: limit + 1 } })).users, limit, (row) => row.email)}
      filters={(
        <>
          <SelectField label={shared('roles')} options={[['', common('all')], ...roles.map((name) => [name, shared(`role.${name}`)] as const)]} {...filter.bind('role')} />
          <SelectField label={common('status')} options={[['', common('all')], ['active', shared('state.active')], ['disabled', shared('state.disabled')]]} {...filter.bind('state')} />
        </>
      )}
      rowKey={(row) => row.id}
      columns={[
        { header: common('name'), cell: (row) => <NameCell name={row.name} detail={row.email} href={pageLink('users', row.id)} /> },
        { header: shared('roles'), cell: (row) => <RoleBadges roles={row.id.startsWith('b_') ? ['bot'] : row.roles} /> },
        { header: common('status'), cell: (row) => <StateBadge state={row.state} /> },
        { header: shared('lastActive'), kind: 'nowrap', cell: (row) => formatLastActive(row.seen) },
      ]} />
  );
}

function Users({ parameters: [view = '', leaver = ''] }: PageProps): VNode {
  if (view.includes('_')) return <UserDetails id={view} />;
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>{isAdministrator() && <InviteButton />}</PageHeader>
      {isAdministrator() && <ViewTabs page="users" label={t('title')} view={view} views={[['', t('accounts')], ['invitations', t('invitations')], ['import', t('import')], ['transfer', transfer('title')]]} />}
      {view === 'invitations' ? <Invitations /> : view === 'import' ? <UserImport /> : view === 'transfer' ? <OwnershipTransfer leaver={leaver} /> : <UserList />}
    </>
  );
}

export default definePage({ id: 'users', section: 'accounts', order: 10, title: () => t('title'), access: accountManagers, component: Users });
