// The page of one account.

import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { account } from '../session';
import {
  Button, Card, DataTable, Details, DocumentDialog, FormDialog, Loaded, PageHeader, PagedTable, TextField, api, common, confirmAction, formatDateTime, navigate,
  openDialog, pageLink, useDocumentForm, useForm, useQuery,
} from '../ui';
import { DeviceActions, confirmWipe, formatDevice } from './deviceactions';
import { EndingGrants, administratorKinds, signOutKinds } from './endinggrants';
import { FeatureCard } from './features';
import { confirmRemoval } from './groupmembers';
import { groupChoices, isAdministrator, toPage } from './names';
import { RoleBadges, StateBadge, formatLastActive } from './parts';
import { PasswordCodeNotice, hasPasswordCode, offerNewCode, resetPassword } from './passwordcode';
import { Picker } from './picker';
import { RolesField } from './roles';
import { DeletionDialog } from './userdeletion';
import { SignInMethods } from './usersignin';

const bots = consoleText('messaging/bots');
const devices = consoleText('accounts/devices');
const shared = consoleText('accounts/shared');
const transfer = consoleText('accounts/transfer');
const t = consoleText('accounts/users');

type User = Identity['User'];

const isSelf = ({ id }: User): boolean => id === account.state.user?.id;
const isBot = ({ id }: User): boolean => id.startsWith('b_');

const hasOtherRoles = (user: User, roles: readonly string[]): boolean => String(roles.toSorted()) !== String(user.roles.toSorted());
const administers = (roles: readonly string[]): boolean => roles.includes('admin') || roles.includes('operator');

/** Says what stops working when a user gets other roles. */
function RoleConsequences({ user, roles }: { user: User; roles: readonly string[] }): VNode {
  const losesRole = user.roles.some((role) => ['admin', 'operator', 'security'].includes(role) && !roles.includes(role));
  return (
    <>
      <PasswordCodeNotice user={user} />
      {losesRole && <p>{t('roleLoss')}</p>}
      {administers(user.roles) && !administers(roles) && <EndingGrants account={user.id} kinds={administratorKinds} />}
    </>
  );
}

function EditDialog({ user }: { user: User }): VNode {
  const path = { user: user.id };
  const endsCode = useRef(false); // an attempt whose response was lost may have ended it
  const form = useDocumentForm({
    name: 'user', document: user, read: () => api.read('/v1/users/{user}', { path }), toValues: ({ name, roles }) => ({ name, roles }),
    async save({ document, changes, values, version }) {
      endsCode.current ||= hasOtherRoles(document, values.roles) && await hasPasswordCode(document);
      const saved = await api.put('/v1/users/{user}', { path, body: changes, version });
      if (endsCode.current) offerNewCode(saved);
    },
  });
  return (
    <DocumentDialog form={form} title={t('editTitle')}>
      <TextField label={common('name')} required maxLength={64} disabled={!isAdministrator()} {...form.bind('name')} />
      {isSelf(user) ? <p class="help">{t('ownRoles')}</p> : !isBot(user) && <RolesField {...form.bind('roles')} />}
      {hasOtherRoles(user, form.values.roles) && <RoleConsequences user={user} roles={form.values.roles} />}
    </DocumentDialog>
  );
}

function setState({ id }: User, state: User['state']): Promise<unknown> {
  return api.put('/v1/users/{user}', { path: { user: id }, body: { state } });
}

function disableUser(user: User): void {
  const message = isBot(user)
    ? bots('denyMessage.bots')
    : <div class="stack tight"><p>{t('disableMessage')}</p><PasswordCodeNotice user={user} /><EndingGrants account={user.id} /></div>;
  confirmAction({ title: t('disableTitle', { name: user.name }), message, label: t('disable'), run: () => setState(user, 'disabled') });
}

/** Says what becomes of the password and the second factors. */
function describeBlockedSignIn(user: User): string {
  if (isSelf(user)) return t('revokeAllSelf');
  return t(isAdministrator() ? 'revokeAllResets' : 'revokeAllDisables');
}

function revokeAllGrants(user: User): void {
  const { id, name } = user;
  const message = <div class="stack tight"><p>{t('revokeAllMessage')}</p>{!isBot(user) && <p>{describeBlockedSignIn(user)}</p>}<EndingGrants account={id} /></div>;
  confirmAction({
    title: t('revokeAllTitle', { name }), message, label: t('revokeAll'), done: t('revokedAll'),
    run: () => api.delete('/v1/users/{user}/grants', { path: { user: id } }),
  });
}

function AddToGroupsDialog({ user }: { user: User }): VNode {
  const form = useForm({ groups: [] as readonly string[] });
  const submit = async (): Promise<void> => {
    for (const group of form.values.groups) await api.put('/v1/groups/{group}/members/{user}', { path: { group, user: user.id } });
  };
  return <FormDialog title={t('addToGroups')} submitLabel={common('add')} onSubmit={submit}><Picker label={shared('groups')} required source={groupChoices} {...form.bind('groups')} /></FormDialog>;
}

function Groups({ user }: { user: User }): VNode {
  const path = { user: user.id };
  return (
    <Card title={shared('groups')} actions={isAdministrator() && <Button small action="add-to-groups" onClick={() => openDialog(<AddToGroupsDialog user={user} />)}>{t('addToGroups')}</Button>}>
      <PagedTable label={shared('groups')} pageSize={10} empty={t('noGroups')}
        load={async ({ cursor, limit }) => toPage((await api.get('/v1/users/{user}/groups', { path, query: { after: cursor, limit: limit + 1 } })).groups, limit, (row) => row.name)}
        rowKey={(row) => row.id}
        columns={[{ header: common('name'), cell: (row) => <a href={pageLink('groups', row.id)}>{row.name}</a> }]}
        actions={(row) => isAdministrator() && (
          <Button small action="leave-group" onClick={() => confirmRemoval(row, user)}>{shared('removeMember')}</Button>
        )} />
    </Card>
  );
}

function Devices({ user }: { user: User }): VNode {
  const path = { user: user.id };
  const query = useQuery(() => api.get('/v1/users/{user}/devices', { path }), [user.id]);
  const signOutAll = (): void => confirmAction({
    title: devices('signOutAllTitle', { name: user.name }), label: devices('signOut'), run: () => api.delete('/v1/users/{user}/devices', { path }),
    message: <div class="stack tight"><p>{devices('signOutAllMessage')}</p><EndingGrants account={user.id} kinds={signOutKinds} /></div>,
  });
  return (
    <Card title={devices('title')} actions={(
      <>
        {Boolean(query.data?.devices.length) && <Button small action="sign-out-all" onClick={signOutAll}>{devices('signOutAll')}</Button>}
        {!isBot(user) && <Button small variant="danger" action="wipe-all" onClick={() => confirmWipe(user)}>{devices('wipeAll')}</Button>}
      </>
    )}>
      <Loaded query={query}>{(data) => (
        <DataTable label={devices('title')} rows={data.devices} pageSize={10} rowKey={(row) => row.id} empty={devices('empty')}
          columns={[
            { header: shared('device'), cell: (row) => formatDevice(row) },
            { header: devices('signedInAt'), kind: 'nowrap', cell: (row) => formatDateTime(row.created) },
            { header: shared('lastActive'), kind: 'nowrap', cell: (row) => formatDateTime(row.seen) },
          ]}
          actions={(row) => <DeviceActions user={user} device={row} />} />
      )}</Loaded>
    </Card>
  );
}

function Profile({ user }: { user: User }): VNode {
  return (
    <>
      <PageHeader title={user.name} description={user.email} back={{ href: pageLink('users'), label: t('title') }}>
        <Button action="edit" onClick={() => openDialog(<EditDialog user={user} />)}>{common('edit')}</Button>
        {isAdministrator() && !isBot(user) && <Button action="reset-password" onClick={() => resetPassword(user)}>{t('resetPassword')}</Button>}
        {!isSelf(user) && (user.state === 'active'
          ? <Button action="disable" onClick={() => disableUser(user)}>{t('disable')}</Button>
          : <Button action="enable" onClick={() => setState(user, 'active')}>{t('enable')}</Button>)}
        {isAdministrator() && !isBot(user) && user.state !== 'active' && <Button action="transfer" onClick={() => navigate('users', 'transfer', user.id)}>{transfer('title')}</Button>}
        <Button variant="danger" action="revoke-all" onClick={() => revokeAllGrants(user)}>{t('revokeAll')}</Button>
        {isAdministrator() && !isSelf(user) && <Button variant="danger" action="delete" onClick={() => openDialog(<DeletionDialog user={user} />)}>{common('delete')}</Button>}
      </PageHeader>
      <div class="columns">
        <Card title={t('account')}>
          <Details items={[
            [common('status'), <StateBadge state={user.state} />], [shared('roles'), <RoleBadges roles={isBot(user) ? ['bot'] : user.roles} />], [shared('id'), <code>{user.id}</code>],
            [shared('created'), formatDateTime(user.created)], [shared('lastActive'), formatLastActive(user.seen)],
          ]} />
        </Card>
        {!isBot(user) && <Groups user={user} />}
      </div>
      <Devices user={user} />
      {!isBot(user) && <><SignInMethods user={user} /><FeatureCard scope="user" id={user.id} /></>}
    </>
  );
}

export function UserDetails({ id }: { id: string }): VNode {
  const query = useQuery(() => api.get('/v1/users/{user}', { path: { user: id } }), [id]);
  return <Loaded query={query}>{(user) => <Profile user={user} />}</Loaded>;
}
