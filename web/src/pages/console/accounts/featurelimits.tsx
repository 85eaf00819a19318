// The number of users to whom each feature can be assigned.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import {
  Badge, Button, Card, Checkbox, DataTable, Dialog, DocumentDialog, Loaded, NumberField, PagedTable, api, common, openDialog, useDocumentForm, useQuery,
} from '../ui';
import { featureOrder } from './features';
import { NameCell } from './parts';

const features = consoleText('accounts/features');
const t = consoleText('accounts/featurelimits');

function LimitDialog({ feature, limits }: { feature: string; limits: Identity['FeatureLimits']['limits'] }): VNode {
  const form = useDocumentForm({
    name: 'feature-limit', document: { limits }, read: () => api.read('/v1/feature-limits'), initialChanges: { limited: true },
    toValues: (stored) => ({ limited: feature in stored.limits, users: stored.limits[feature]?.users ?? 10 }),
    save: ({ values: { limited, users }, version }) => (limited
      ? api.put('/v1/feature-limits/{feature}', { path: { feature }, body: { users }, version })
      : api.delete('/v1/feature-limits/{feature}', { path: { feature }, version })),
  });
  return (
    <DocumentDialog form={form} title={features.value('feature', feature)}>
      <Checkbox label={t('limited')} {...form.bind('limited')} />
      {form.values.limited && <NumberField label={t('limit')} help={t('limitHelp')} required {...form.bind('users')} />}
    </DocumentDialog>
  );
}

function UsersDialog({ feature }: { feature: string }): VNode {
  return (
    <Dialog title={features.value('feature', feature)}>
      <PagedTable label={t('users')} empty={t('noUsers')}
        load={async ({ cursor, limit }) => {
          const { users, next } = await api.get('/v1/feature-limits/{feature}/users', { path: { feature }, query: { after: cursor, limit } });
          return { rows: users, next };
        }}
        rowKey={(user) => user.id}
        columns={[
          { header: common('name'), cell: (user) => <NameCell name={user.name} detail={user.email} /> },
          { header: t('state'), cell: ({ assigned }) => <Badge tone={assigned ? 'good' : 'warning'}>{t(assigned ? 'assigned' : 'waiting')}</Badge> },
        ]} />
    </Dialog>
  );
}

export function FeatureLimits(): VNode {
  const query = useQuery(() => api.get('/v1/feature-limits'));
  return (
    <Card title={t('title')} description={t('description')}>
      <Loaded query={query}>{({ limits }) => (
        <DataTable label={t('title')} empty="" rows={featureOrder.map((feature) => ({ feature, usage: limits[feature] }))} rowKey={(row) => row.feature}
          columns={[
            { header: t('feature'), cell: ({ feature }) => features.value('feature', feature) },
            { header: t('limit'), cell: ({ usage }) => usage?.users ?? t('unlimited') },
            { header: t('assigned'), cell: ({ usage }) => usage?.assigned ?? '—' },
            { header: t('available'), cell: ({ usage }) => (usage ? usage.users - usage.assigned : '—') },
            { header: t('waiting'), cell: ({ usage }) => (usage?.waiting ? <Badge tone="warning">{usage.waiting}</Badge> : '—') },
          ]}
          actions={({ feature, usage }) => (
            <>
              {usage && <Button small action="users" onClick={() => openDialog(<UsersDialog feature={feature} />)}>{t('users')}</Button>}
              <Button small write action="limit" onClick={() => openDialog(<LimitDialog feature={feature} limits={limits} />)}>{t('setLimit')}</Button>
            </>
          )} />
      )}</Loaded>
    </Card>
  );
}
