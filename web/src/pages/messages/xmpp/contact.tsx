// The notices and settings of a conversation with an XMPP contact.

import './xmpp.css';
import type { VNode } from 'preact';
import type { Space } from '../../../lib/messaging/space';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import type { Undelivered } from '../../../lib/messaging/xmpp';
import { Button } from '../../../ui/components/button';
import { Checkbox } from '../../../ui/components/fields';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/xmpp';
import { useContact, useGateway } from './state';

/** The KMS's list of services also reveals a contact that the appliance conceals. */
export const isBridged = (space: Space): boolean => isXmppContact(space.info.peer) || space.access.current?.services.includes('xmpp') === true;

export function XmppBanners({ contact }: { contact: string }): VNode {
  const gateway = useGateway();
  const [settings, save] = useContact(contact);
  return (
    <div class="msg-xmpp" role="status">
      <p class="msg-banner" data-xmpp="unencrypted"><Icon name="unlock" /><span>{t('unencrypted')}</span></p>
      {gateway?.connected === false && <p class="msg-banner" data-xmpp="disconnected"><Icon name="warning" /><span>{t('disconnected')}</span></p>}
      {settings?.blocked && <p class="msg-xmpp-choice">{t('blocked')}<Button small action="unblock-contact" onClick={() => save({ blocked: false })}>{t('unblock')}</Button></p>}
      {settings?.requested && (
        <p class="msg-xmpp-choice">
          {t('requested')}
          <span class="row">
            <Button small action="accept-presence" onClick={() => save({ shared: true })}>{t('accept')}</Button>
            <Button small action="decline-presence" onClick={() => save({ shared: false })}>{t('decline')}</Button>
            <Button small action="block-requester" onClick={() => save({ blocked: true })}>{t('block')}</Button>
          </span>
        </p>
      )}
    </div>
  );
}

export function XmppSettings({ contact }: { contact: string }): VNode {
  const address = useGateway()?.address;
  const [settings, save] = useContact(contact);
  return (
    <section class="stack tight msg-xmpp">
      <h3>XMPP</h3>
      {address && <p class="help">{t('ownAddress', { address })}</p>}
      <p class="help">{t('limits')}</p>
      {settings?.blocked === false && <Checkbox class="msg-check" id="xmpp-share" label={t('share')} value={settings.shared} onChange={(shared) => void save({ shared })} />}
      {settings && <Button small action="toggle-block" onClick={() => save({ blocked: !settings.blocked })}>{t(settings.blocked ? 'unblock' : 'block')}</Button>}
    </section>
  );
}

/** Explains the common conditions of RFC 6120 §8.3.3. */
function describeCondition(condition: string): string {
  if (condition.startsWith('remote-server-')) return t('cause.server');
  if (condition === 'bad-request') return t('cause.unreadable');
  if (['service-unavailable', 'item-not-found', 'recipient-unavailable', 'gone'].includes(condition)) return t('cause.recipient');
  return ['not-allowed', 'forbidden', 'policy-violation', 'resource-constraint'].includes(condition) ? t('cause.policy') : '';
}

export function UndeliveredNotice({ condition, detail }: Undelivered): VNode {
  return (
    <div class="msg-body" data-xmpp="undelivered">
      <p class="msg-absent unreadable"><Icon name="warning" />{t('undelivered')} {describeCondition(condition)}</p>
      <p class="help"><bdi>{detail ? `${condition}: ${detail}` : condition}</bdi></p>
    </div>
  );
}
