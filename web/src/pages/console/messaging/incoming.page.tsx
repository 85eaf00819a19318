// The incoming webhooks and mail addresses of all spaces, which the KMS stores.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { lookUpNames } from '../accounts/names';
import { NameCell } from '../accounts/parts';
import { formatChoice } from '../accounts/picker';
import { runCommand } from '../keys/commands';
import type { SourceEntry } from '../keys/commands';
import type { Page } from '../page';
import { account } from '../session';
import { Badge, Button, PageHeader, PagedTable, accountRoles, common, confirmAction, definePage, formatDateTime, missing } from '../ui';
import type { PageRequest } from '../ui';
import { SpaceName } from './spacename';

const grants = consoleText('appliance/grants');
const t = consoleText('messaging/incoming');

const administrators = accountRoles({ write: ['admin', 'operator'] });
const access: Page['access'] = (principal) => (principal.features.includes('messaging') ? administrators(principal) : 'none');

async function loadPage({ cursor }: PageRequest) {
  const { sources, next } = await runCommand(account, 'list-sources', { after: cursor ?? '' });
  const names = await lookUpNames(sources.map(({ ownerId }) => ownerId));
  return { rows: sources.map((source) => ({ ...source, owner: names.get(source.ownerId) })), next };
}

function confirmDeletion({ resource, id, name }: SourceEntry): void {
  confirmAction({ title: t('deleteTitle', { name }), message: t('deleteMessage'), label: t('delete'), run: () => runCommand(account, 'remove-source', { resource, id }) });
}

function SourceStatus({ paused, ended }: SourceEntry): VNode {
  if (!paused) return <Badge tone="good">{t('active')}</Badge>;
  return <NameCell name={<Badge tone="warning">{t('paused')}</Badge>} detail={ended ? grants.value('ended', ended) : t('ownerLeft')} />;
}

function IncomingWebhooks(): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <PagedTable label={t('title')} load={loadPage} rowKey={(row) => row.id} empty={t('empty')}
        columns={[
          { header: t('name'), cell: (row) => <NameCell name={row.name} detail={row.id} /> },
          { header: t('kind'), kind: 'nowrap', cell: (row) => t(row.mail ? 'mail' : 'webhook') },
          { header: t('space'), cell: (row) => <SpaceName id={row.resource.split('/').at(-1) ?? ''} /> },
          { header: t('owner'), cell: (row) => <NameCell name={row.owner ? formatChoice(row.owner) : row.ownerId} detail={row.owner?.detail} /> },
          { header: t('used'), kind: 'nowrap', cell: (row) => (row.useDate ? formatDateTime(row.useDate) : missing) },
          { header: common('status'), cell: (row) => <SourceStatus {...row} /> },
        ]}
        actions={(row) => <Button small action="delete" onClick={() => confirmDeletion(row)}>{t('delete')}</Button>} />
    </>
  );
}

export default definePage({ id: 'incoming-webhooks', section: 'messaging', order: 40, feature: 'inbound', title: () => t('title'), access, component: IncomingWebhooks });
