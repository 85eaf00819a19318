import type { VNode } from 'preact';
import { ServiceApproval } from '../keys/approval';
import { Notice, api, useQuery } from '../ui';
import { defineFeaturePage, defineField, t } from './feature';
import { isOn } from './store';

/** Names the nodes on which `sotto content enable` has started the services without the setting. */
function RunningNotice(): VNode | null {
  const { data } = useQuery(() => api.get('/admin/v1/health'), [], 10_000);
  const nodes = data?.nodes.filter(({ services }) => services.some(({ name }) => name === 'content')).map(({ node }) => node).join(', ');
  return nodes ? <Notice>{t('contentRunning', { nodes })}</Notice> : null;
}

export default defineFeaturePage({
  id: 'settings-search', name: 'search', section: 'messaging', order: 50, feature: 'content',
  listFields: () => [defineField('messaging.content_services')],
  above: (list) => <><ServiceApproval service="search" />{!isOn(list, 'messaging.content_services') && <RunningNotice />}</>,
});
