// The mail addresses of a group. The KMS stores them and names their domain, so the appliance can neither
// read nor redirect them.

import type { VNode } from 'preact';
import type { Source } from '../../../lib/account/kms';
import { requireExport } from '../../../lib/account/restriction';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { Notice } from '../../../ui/components/feedback';
import { MenuButton } from '../../../ui/components/menu';
import type { MenuEntry } from '../../../ui/components/menu';
import { reloadQueries } from '../../../ui/components/query';
import { t } from '../../../ui/text/incoming';
import { m } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import type { Messaging } from '../context';
import { confirmRemoval, showDialog } from '../dialogs';
import { canManageMembers } from '../permissions';
import { createSecret, formatAddress } from './address';
import { MailDialog, SecretDialog } from './dialogs';
import { SourceSummary, maxSources, useSources } from './sources';

export function MailAddresses({ space }: { space: Space }): VNode | null {
  const messaging = useMessaging();
  const { canManage, archived } = useSelector(() => ({ canManage: canManageMembers(space), archived: space.info.archived }));
  const { data, error } = useSources(space, true);
  if (!data) return error && messaging.client.connected ? <Notice onRetry={reloadQueries}>{t('mail.failed')}</Notice> : null;
  const { endpoint, sources } = data;
  if (!endpoint && sources.length === 0) return null;
  const domain = canManage && !archived ? endpoint : '';
  const showCreation = (): void => showDialog(messaging, (
    <MailDialog title={t('mail.add')} submitLabel={t('create')} onSubmit={(fields) => issueAddress(messaging, space, domain, fields)} />
  ));
  return (
    <section class="stack tight mail-addresses">
      <h3>{t('mail.title')}</h3>
      <p class="help">{t(endpoint ? 'mail.help' : 'mail.off')}</p>
      {sources.length > 0 && (
        <ul>
          {sources.map((source) => (
            <li key={source.id}>
              <SourceSummary source={source} />
              {canManage && <MenuButton label={t('menu', { name: source.name })} action="address-menu" entries={() => listActions(messaging, space, domain, source)} />}
            </li>
          ))}
        </ul>
      )}
      {domain && (sources.length < maxSources
        ? <Button small action="add-address" onClick={showCreation}>{t('mail.add')}</Button>
        : <p class="help">{t('mail.full', { count: maxSources })}</p>)}
    </section>
  );
}

async function issueAddress(messaging: Messaging, space: Space, domain: string, fields: { id: string } | { name: string; senders: string }): Promise<void> {
  requireExport();
  const secret = createSecret();
  await messaging.app.account.keys.changeSource('id' in fields ? 'update' : 'create', space.resource, { ...fields, secret, mail: true });
  showDialog(messaging, <SecretDialog kind="address" value={formatAddress(space.id, secret, domain)} />);
}

/** `domain` is empty if no address can be issued. */
function listActions(messaging: Messaging, space: Space, domain: string, source: Source): MenuEntry[] {
  const [{ keys }, { id, name }] = [messaging.app.account, source];
  const showEditor = (): void => showDialog(messaging, (
    <MailDialog title={t('mail.edit')} submitLabel={m('save')} initial={source} onSubmit={(fields) => keys.changeSource('update', space.resource, { ...fields, id, mail: true })} />
  ));
  const confirmRegeneration = (): void => confirmRemoval(messaging, {
    title: t('mail.regenerate.title', { name }), message: t('mail.regenerate.text'), label: t('mail.regenerate'), run: () => issueAddress(messaging, space, domain, { id }),
  });
  const confirmDeletion = (): void => confirmRemoval(messaging, {
    title: t('delete.title', { name }), message: t('mail.delete.text'), label: m('delete'), run: () => keys.changeSource('delete', space.resource, { id }),
  });
  const entries: MenuEntry[] = [{ label: t('mail.edit'), action: 'edit-address', glyph: 'edit', run: showEditor }];
  if (domain) entries.push({ label: t('mail.regenerate'), action: 'regenerate-address', glyph: 'link', run: confirmRegeneration });
  return [...entries, { label: m('delete'), action: 'delete-address', glyph: 'close', danger: true, run: confirmDeletion }];
}
