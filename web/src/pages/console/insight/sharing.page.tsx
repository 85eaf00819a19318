import './insight.css';
import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { SettingsCard } from '../settings/card';
import { settingsAccess } from '../settings/store';
import { Card, Loaded, Notice, PageHeader, api, definePage, useQuery } from '../ui';

const t = consoleText('insight/sharing');

const keys = ['keep_days', 'share_quality', 'partner_url', 'partner_secret'] as const;

function Sharing(): VNode {
  const query = useQuery(() => api.get('/admin/v1/quality-sharing'), [], 5000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{({ enabled, host = '', queued, lastError }) => (
        <Notice tone={lastError ? 'warning' : enabled ? 'good' : 'neutral'} title={t(enabled ? 'on' : 'off', { host })}>
          {queued > 0 && <span>{t('queued', { count: queued })}</span>}
          {lastError && <span>{t('failed')} <span lang="en">{lastError}</span></span>}
        </Notice>
      )}</Loaded>
      <Card title={t('shared')} description={t('sharedWhen')}>
        <ul class="insight-list">{(['times', 'quality', 'ids'] as const).map((item) => <li key={item}>{t(`shared.${item}`)}</li>)}</ul>
        <p>{t('never')}</p>
      </Card>
      <SettingsCard title={t('settings')} fields={keys.map((key) => ({ key: `history.${key}`, label: t(key), hint: t(`${key}.hint`) }))} />
    </>
  );
}

export default definePage({ id: 'quality-data', section: 'media', order: 17, title: () => t('title'), component: Sharing, access: settingsAccess });
