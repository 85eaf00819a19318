// The incoming webhooks of a group. The KMS stores them, so the appliance never sees their secrets.

import type { VNode } from 'preact';
import { base64url } from '../../../lib/account/bytes';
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
import { NameDialog, SecretDialog } from './dialogs';
import { SourceSummary, maxSources, useSources } from './sources';

const secretBytes = 24;

/** Has a new secret stored, and shows its URL. */
type IssueUrl = (storeSecret: (secret: string) => Promise<void>) => Promise<void>;

export function IncomingWebhooks({ space }: { space: Space }): VNode | null {
  const messaging = useMessaging();
  const { canManage, archived } = useSelector(() => ({ canManage: canManageMembers(space), archived: space.info.archived }));
  const { data, error } = useSources(space, false);
  if (!data) return error && messaging.client.connected ? <Notice onRetry={reloadQueries}>{t('failed')}</Notice> : null;
  const { endpoint: baseUrl, sources: webhooks } = data;
  if (!baseUrl && webhooks.length === 0) return null;
  const canIssue = canManage && !archived && baseUrl !== '';
  const issueUrl: IssueUrl = async (storeSecret) => {
    requireExport();
    const secret = base64url(crypto.getRandomValues(new Uint8Array(secretBytes)));
    await storeSecret(secret);
    showDialog(messaging, <SecretDialog kind="url" value={`${baseUrl}/${space.id}/${secret}`} />);
  };
  const createWebhook = (name: string) => issueUrl((secret) => messaging.app.account.keys.changeSource('create', space.resource, { name, secret }));
  const showCreation = (): void => showDialog(messaging, <NameDialog title={t('add')} submitLabel={t('create')} onSubmit={createWebhook} />);
  return (
    <section class="stack tight webhooks">
      <h3>{t('title')}</h3>
      <p class="help">{t(baseUrl ? 'help' : 'off')}</p>
      {webhooks.length > 0 && (
        <ul>
          {webhooks.map((webhook) => (
            <li key={webhook.id}>
              <SourceSummary source={webhook} />
              {canManage && (
                <MenuButton label={t('menu', { name: webhook.name })} action="webhook-menu" entries={() => listActions(messaging, space, webhook, canIssue ? issueUrl : null)} />
              )}
            </li>
          ))}
        </ul>
      )}
      {canIssue && (webhooks.length < maxSources
        ? <Button small action="add-webhook" onClick={showCreation}>{t('add')}</Button>
        : <p class="help">{t('full', { count: maxSources })}</p>)}
    </section>
  );
}

function listActions(messaging: Messaging, { resource }: Space, { id, name }: Source, issueUrl: IssueUrl | null): MenuEntry[] {
  const { keys } = messaging.app.account;
  const showRenaming = (): void => showDialog(messaging, (
    <NameDialog title={t('rename')} submitLabel={m('save')} initial={name} onSubmit={(next) => keys.changeSource('update', resource, { id, name: next })} />
  ));
  const confirmRegeneration = (issue: IssueUrl): void => confirmRemoval(messaging, {
    title: t('regenerate.title', { name }), message: t('regenerate.text'), label: t('regenerate'),
    run: () => issue((secret) => keys.changeSource('update', resource, { id, secret })),
  });
  const confirmDeletion = (): void => confirmRemoval(messaging, {
    title: t('delete.title', { name }), message: t('delete.text'), label: m('delete'), run: () => keys.changeSource('delete', resource, { id }),
  });
  const entries: MenuEntry[] = [{ label: t('rename'), action: 'rename-webhook', glyph: 'edit', run: showRenaming }];
  if (issueUrl) entries.push({ label: t('regenerate'), action: 'regenerate-webhook', glyph: 'link', run: () => confirmRegeneration(issueUrl) });
  return [...entries, { label: m('delete'), action: 'delete-webhook', glyph: 'close', danger: true, run: confirmDeletion }];
}
