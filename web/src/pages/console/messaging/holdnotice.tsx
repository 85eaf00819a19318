import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { hasFeature } from '../session';
import { ErrorNotice, Notice, api, useQuery } from '../ui';

const t = consoleText('messaging/spaces');

/** Warns that the account with an ID is under a legal hold. */
export function HoldNotice({ id }: { id: string }): VNode {
  const { data, error } = useQuery(async () => hasFeature('messaging') && (await api.get('/admin/v1/messaging/accounts/{account}/hold', { path: { account: id } })).held, [id]);
  return data ? <Notice tone="warning">{t('held')}</Notice> : <ErrorNotice error={error} />;
}
