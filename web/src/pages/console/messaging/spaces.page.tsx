// Administration of spaces. The KMS takes no order from the appliance, so this browser makes a
// change of the members at the KMS first, and then at the appliance.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { accountChoices, isAdministrator, lookUpNames } from '../accounts/names';
import { NameCell } from '../accounts/parts';
import { Picker } from '../accounts/picker';
import { runCommand } from '../keys/commands';
import type { ResourceMember } from '../keys/commands';
import { account } from '../session';
import {
  Badge, Button, DataTable, Dialog, Loaded, Notice, PageHeader, PagedTable, api, common, confirmAction, definePage, formatDateTime, formatNumber, missing, openDialog,
  useCanWrite, useForm, useQuery,
} from '../ui';
import type { PageRequest } from '../ui';
import { settingsAccess } from './access';
import { SpaceName } from './spacename';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/spaces');
const retentionText = consoleText('messaging/retention');

interface Space { readonly id: string; readonly domain: string; readonly kind: 'direct' | 'group'; readonly archived: boolean }

const shownModerators = 3;
const resourceOf = ({ domain, id }: Space): string => `kms://${domain}/resources/${id}`;
const fetchMembers = ({ id }: Space) => api.get('/admin/v1/messaging/spaces/{space}/members', { path: { space: id } });

async function appointModerator(space: Space, member: string): Promise<void> {
  await runCommand(account, 'appoint-moderator', { resource: resourceOf(space), account: member });
  await api.put('/admin/v1/messaging/spaces/{space}/moderators/{account}', { path: { space: space.id, account: member } });
}

/** Returns a description of the differences. */
async function repairSpace(space: Space): Promise<string> {
  const { epoch } = await fetchMembers(space); // first, so that the KMS's list is at least as new
  const members: ResourceMember[] = [];
  let after = '';
  do {
    const page = await runCommand(account, 'list-members', { resource: resourceOf(space), after });
    members.push(...page.members);
    after = page.next ?? '';
  } while (after);
  const result = await api.post('/admin/v1/messaging/spaces/{space}/repair', { path: { space: space.id }, body: { epoch, members } });
  return t('repaired', { removed: result.removed.length, changed: result.changed.length, missing: result.missing.length });
}

function MembersDialog({ space, writable }: { space: Space; writable: boolean }): VNode {
  const query = useQuery(async () => {
    const { members } = await fetchMembers(space);
    const names = await lookUpNames(members.map((member) => member.account));
    return members.map((member) => ({ ...member, ...names.get(member.account) }));
  });
  const [outcome, setOutcome] = useState('');
  const isGroup = space.kind === 'group';
  const manageable = writable && isGroup && isAdministrator();
  const isEligible = (member: ResourceMember): boolean =>
    (member.role !== 'moderator' || member.acting === true) && member.account.startsWith('u_') && member.account.endsWith(`@${space.domain}`);
  return (
    <Dialog wide title={t('members')}>
      <Loaded query={query}>{(members) => (
        <DataTable label={t('members')} rows={members} pageSize={10} rowKey={(row) => row.account} empty={t('noMembers')}
          columns={[
            { header: shared('user'), cell: (row) => <NameCell name={row.label ?? row.account} detail={row.detail} /> },
            { header: t('role'), cell: (row) => t(row.acting ? 'acting' : isGroup ? row.role : 'participant') },
          ]}
          actions={(row) => manageable && isEligible(row) && <Button small action="appoint" onClick={() => appointModerator(space, row.account)}>{t('appoint')}</Button>} />
      )}</Loaded>
      {writable && isGroup && <p class="help">{t(manageable ? 'repairHelp' : 'needsAccount')}</p>}
      {manageable && <div><Button small action="repair" onClick={() => repairSpace(space).then(setOutcome)}>{t('repair')}</Button></div>}
      {outcome && <Notice tone="good">{outcome}</Notice>}
    </Dialog>
  );
}

function SpaceMessage({ id, text }: { id: string; text: string }): VNode {
  return <div class="stack tight"><p class="stack compact"><SpaceName id={id} /></p><p>{text}</p></div>;
}

function ArchiveButton({ space: { id, archived } }: { space: Space }): VNode {
  const path = { space: id };
  if (archived) return <Button small action="unarchive" onClick={() => api.delete('/admin/v1/messaging/spaces/{space}/archive', { path })}>{t('unarchive')}</Button>;
  const run = (): Promise<unknown> => api.put('/admin/v1/messaging/spaces/{space}/archive', { path });
  const message = <SpaceMessage id={id} text={t('archiveMessage')} />;
  return <Button small action="archive" onClick={() => confirmAction({ title: t('archiveTitle'), message, label: t('archive'), run })}>{t('archive')}</Button>;
}

function formatRetention({ days, custom }: { days: number; custom?: boolean }): string {
  if (days === 0) return retentionText('forever');
  return custom ? retentionText('custom', { days: formatNumber(days) }) : formatNumber(days);
}

/** The appliance comes first, because a legal hold can refuse the deletion there. */
async function deleteSpace(space: Space): Promise<void> {
  await api.delete('/admin/v1/messaging/spaces/{space}', { path: { space: space.id } });
  if (space.kind !== 'group') return;
  const resource = resourceOf(space);
  const detached = isAdministrator() && await runCommand(account, 'detach-resource', { resource }).then(() => true, () => false);
  if (!detached) openDialog(<Dialog wide title={t('deleted')}><p>{t('notDetached')}</p><code>sotto kms detach {resource}</code></Dialog>);
}

function DeleteButton({ space }: { space: Space }): VNode {
  const run = (): Promise<unknown> => deleteSpace(space);
  const message = <SpaceMessage id={space.id} text={t('deleteMessage')} />;
  return <Button small action="delete" onClick={() => confirmAction({ title: t('deleteTitle'), message, label: t('delete'), run })}>{t('delete')}</Button>;
}

function Spaces(): VNode {
  const writable = useCanWrite();
  const filter = useForm({ members: [] as readonly string[] });
  const members = filter.values.members.join(',');
  const load = async ({ cursor, limit }: PageRequest) => {
    const { spaces, more } = await api.get('/admin/v1/messaging/spaces', { query: { after: cursor, limit, members } });
    const names = await lookUpNames(spaces.flatMap((space) => space.moderators.slice(0, shownModerators)));
    const listNames = (accounts: readonly string[]): string =>
      accounts.slice(0, shownModerators).map((one) => names.get(one)?.label ?? one).join(', ') + (accounts.length > shownModerators ? ', …' : '');
    return { rows: spaces.map((space) => ({ ...space, moderatorNames: listNames(space.moderators) })), next: more ? spaces.at(-1)?.id : undefined };
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Picker label={t('withMembers')} source={accountChoices} {...filter.bind('members')} />
      <PagedTable label={t('title')} load={load} dependencies={[members]} rowKey={(row) => row.id} empty={t('empty')}
        columns={[
          { header: t('space'), cell: (row) => <NameCell name={t(row.kind === 'group' && row.moderated ? 'moderated' : row.kind)} detail={row.id} /> },
          { header: t('members'), kind: 'number', cell: (row) => formatNumber(row.members) },
          { header: t('moderators'), cell: (row) => row.moderatorNames || missing },
          { header: retentionText('column'), kind: 'nowrap', cell: (row) => (row.retention ? formatRetention(row.retention) : missing) },
          { header: t('updated'), kind: 'nowrap', cell: (row) => formatDateTime(row.updated) },
          { header: common('status'), cell: (row) => <Badge tone={row.archived ? 'neutral' : 'good'}>{t(row.archived ? 'archived' : 'active')}</Badge> },
        ]}
        actions={(row) => (
          <>
            <Button small action="members" onClick={() => openDialog(<MembersDialog space={row} writable={writable} />)}>{t('members')}</Button>
            {writable && <ArchiveButton space={row} />}
            {writable && row.archived && <DeleteButton space={row} />}
          </>
        )} />
    </>
  );
}

export default definePage({ id: 'spaces', section: 'messaging', order: 25, title: () => t('title'), access: settingsAccess, component: Spaces });
