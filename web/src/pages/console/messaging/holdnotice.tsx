import type { VNode } from 'preact';
import { hasFeature } from '../session';
import { ErrorNotice, Notice, api, useQuery } from '../ui';
import { t } from './spaces.text';

/** Warns that the account with an ID is under a legal hold. */
export function HoldNotice({ id }: { id: string }): VNode {
  const { data, error } = useQuery(async () => hasFeature('messaging') && (await api.get('/admin/v1/messaging/accounts/{account}/hold', { path: { account: id } })).held, [id]);
  return data ? <Notice tone="warning">{t('held')}</Notice> : <ErrorNotice error={error} />;
}
