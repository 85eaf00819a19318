import type { VNode } from 'preact';
import { t as accountText } from '../../../ui/text/account';
import { FactorSettings } from '../../account/factors/settings';
import { account } from '../session';
import { Card, PageHeader, definePage } from '../ui';
import { t } from './text';

function Profile(): VNode {
  return (
    <>
      <PageHeader title={t('profile')} />
      <Card title={accountText('factor.title')} description={t('profileText')}><FactorSettings account={account} /></Card>
    </>
  );
}

export default definePage({
  id: 'profile', section: 'authentication', order: 90, title: () => t('profile'), component: Profile, access: ({ kind }) => (kind === 'account' ? 'write' : 'none'),
});
