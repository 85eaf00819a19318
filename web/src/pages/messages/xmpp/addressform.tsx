import './xmpp.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { formatXmppAccount, parseXmppAccount } from '../../../lib/messaging/xmpp';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/text/xmpp';
import { useGateway } from './state';

/** Takes the address of a contact. It is absent unless the gateway is running. */
export function XmppAddressForm({ onChoose }: { onChoose(account: string): void }): VNode | null {
  const { address, domains } = useGateway() ?? {};
  const [{ typed, problem }, setState] = useState({ typed: '', problem: '' });
  if (!address || !domains) return null;
  const submitAddress = (e: Event): void => {
    e.preventDefault();
    const account = formatXmppAccount(typed);
    if (!account) setState({ typed, problem: t('malformed') });
    else if (domains.some((domain) => domain === '*' || parseXmppAccount(account).endsWith(`@${domain}`))) onChoose(account);
    else setState({ typed, problem: t('domains', { domains: domains.join(', ') }) });
  };
  return (
    <form class="field msg-xmpp" onSubmit={submitAddress}>
      <label for="xmpp-address">{t('address')}</label>
      <div class="join-row">
        <input class="input" id="xmpp-address" inputMode="email" autocomplete="off" autocapitalize="off" spellcheck={false} required
          aria-invalid={problem !== ''} aria-describedby="xmpp-help" value={typed} onInput={(e) => setState({ typed: e.currentTarget.value, problem: '' })} />
        <Button type="submit" action="start-xmpp">{t('start')}</Button>
      </div>
      <p class="help" id="xmpp-help" role="status">{problem || t('ownAddress', { address })}</p>
    </form>
  );
}
