import type { VNode } from 'preact';
import { Card, Loaded, PageHeader, definePage } from '../ui';
import { FactorSettings, useOwnFactors } from './factors';
import { t } from './text';

function Profile(): VNode {
  const query = useOwnFactors();
  return (
    <>
      <PageHeader title={t('profile')} />
      <Card title={t('twoStep')} description={t('profileText')}><Loaded query={query}>{(list) => <FactorSettings list={list} />}</Loaded></Card>
    </>
  );
}

export default definePage({
  id: 'profile', section: 'system', order: 90, title: () => t('profile'), component: Profile, access: ({ kind }) => (kind === 'account' ? 'write' : 'none'),
});
