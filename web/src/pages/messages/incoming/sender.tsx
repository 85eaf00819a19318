import './incoming.css';
import type { VNode } from 'preact';
import type { Message } from '../../../lib/messaging/message';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/incoming';

/** The whole address stays visible, because its end tells a look-alike domain from the real one. */
function MailSender({ name, username }: NonNullable<Message['webhook']>): VNode {
  return (
    <>
      <span class="avatar webhook-avatar" aria-hidden="true">@</span>
      <strong><bdi>{name}</bdi></strong>
      <span class="msg-tag external" title={t('mail.tag.help')}>{t('mail.tag')}</span>
      <span class="help mail-author">{t('mail.from')} <bdi>{username}</bdi></span>
    </>
  );
}

/** The head of a webhook's message. The name that the request claims follows the tag, and never replaces the KMS's. */
export function WebhookSender({ webhook }: Pick<Message, 'webhook'>): VNode {
  if (webhook?.mail) return <MailSender {...webhook} />;
  return (
    <>
      <span class="avatar webhook-avatar" aria-hidden="true">{webhook ? <Icon name="link" /> : '?'}</span>
      {webhook && <strong><bdi>{webhook.name}</bdi></strong>}
      <span class="msg-tag webhook" title={webhook && t('tag.help')}>{t(webhook ? 'tag' : 'unknownSender')}</span>
      {webhook?.username && webhook.username !== webhook.name && <bdi class="help webhook-username">{webhook.username}</bdi>}
    </>
  );
}
