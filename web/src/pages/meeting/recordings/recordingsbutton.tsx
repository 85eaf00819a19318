import type { VNode } from 'preact';
import { allHostTokens } from '../../../lib/hosttokens';
import { Button } from '../../../ui/components/button';
import { useQuery } from '../../../ui/components/query';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';
import { listEntries, listRecordings } from './api';

/** Opens the recordings dialog outside a meeting. It appears once the server has listed a recording. */
export function RecordingsButton({ app, state: { room } }: ViewProps): VNode | null {
  const { user } = useStore(app.account.store);
  // An account's scheduled meetings add host tokens when they arrive.
  const dependencies = [room, user?.id, allHostTokens().length];
  const stored = useQuery(() => listRecordings(room, user !== null), dependencies);
  const catalog = useQuery(() => listEntries(room, 1, user !== null), dependencies);
  if (!stored.data?.recordings.length && !catalog.data?.entries.length) return null;
  return <Button icon="record" action="recordings" onClick={() => app.dialog('recordings')}>{t('recordings.title')}</Button>;
}
