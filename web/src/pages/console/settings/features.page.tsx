// Lists the optional features, including those whose pages the navigation omits.

import type { VNode } from 'preact';
import { useStore } from '../../../ui/hooks';
import { hasFeature, principal } from '../session';
import { Badge, DataTable, PageHeader, definePage, pageLink } from '../ui';
import { t } from './feature';
import { settingsAccess } from './store';

const names = ['recording', 'search', 'sip', 'streaming', 'captions', 'inbound', 'turn'] as const;

function StateBadge({ name }: { name: (typeof names)[number] }): VNode {
  return hasFeature(name === 'search' ? 'content' : name) ? <Badge tone="good">{t('list.on')}</Badge> : <Badge>{t('list.off')}</Badge>;
}

function Features(): VNode {
  const isEdge = useStore(principal)?.program === 'sotto-edge';
  return (
    <>
      <PageHeader title={t('list.title')} description={t('list.description')} />
      <DataTable label={t('list.title')} rows={names.filter((name) => !isEdge || name === 'turn')} rowKey={(name) => name} empty=""
        columns={[
          { header: t('list.feature'), kind: 'nowrap', cell: (name) => <a href={pageLink(`settings-${name}`)}>{t(`title.${name}`)}</a> },
          { header: t('list.state'), kind: 'nowrap', cell: (name) => <StateBadge name={name} /> },
          { header: t('list.purpose'), cell: (name) => t(`description.${name}`) },
        ]} />
    </>
  );
}

export default definePage({ id: 'features', section: 'overview', order: 27, title: () => t('list.title'), access: settingsAccess, component: Features });
