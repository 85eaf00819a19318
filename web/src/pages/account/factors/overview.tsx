// The user's second factors, and the buttons that change them.

import type { VNode } from 'preact';
import type { Factor, FactorList } from '../../../lib/account/factors';
import { supportsPasskeys } from '../../../lib/account/webauthn';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { ago, language } from '../../../ui/i18n';
import { t } from '../../../ui/text/account';

export function describeFactor({ kind, name }: Factor): string {
  return name ? t('factor.named', { kind: t(`factor.${kind}`), name }) : t(`factor.${kind}`);
}

function EventTime({ event, time }: { event: 'added' | 'used'; time: string }): VNode {
  const date = new Date(time);
  return <time dateTime={time} title={date.toLocaleString(language())}>{t(`factor.${event}`, { when: ago(date) })}</time>;
}

function FactorRow({ factor, busy, onRemove }: { factor: Factor; busy: boolean; onRemove: () => void }): VNode {
  const { kind, host, created, used } = factor;
  const name = describeFactor(factor);
  return (
    <li data-factor={kind}>
      <Icon name={kind === 'totp' ? 'phone' : 'lock'} />
      <div>
        <strong>{name}</strong>
        <span class="help factor-facts">{host && <span>{host}</span>}<EventTime event="added" time={created} />{used && <EventTime event="used" time={used} />}</span>
      </div>
      <Button small action="remove-factor" aria-label={t('factor.remove.named', { name })} busy={busy} onClick={onRemove}>{t('factor.remove')}</Button>
    </li>
  );
}

interface OverviewProps {
  readonly list: FactorList;
  readonly busy: boolean;
  readonly onAddTotp: () => void;
  readonly onAddPasskey: () => void;
  readonly onRemove: (factor: Factor) => void;
  readonly onReplaceCodes: () => void;
}

export function FactorOverview({ list: { factors, recoveryCodes, required }, busy, onAddTotp, onAddPasskey, onRemove, onReplaceCodes }: OverviewProps): VNode {
  const enabled = factors.length > 0;
  return (
    <>
      <p class="help">{t(required ? 'factor.required' : enabled ? 'factor.on' : 'factor.off')}</p>
      {enabled && (
        <ul class="factor-list">
          {factors.map((factor) => <FactorRow key={factor.id} factor={factor} busy={busy} onRemove={() => onRemove(factor)} />)}
          <li data-factor="recovery">
            <Icon name="file" />
            <div><strong>{t('factor.recovery')}</strong><span class={recoveryCodes < 3 ? 'help warn' : 'help'}>{t('factor.recovery.left', { count: recoveryCodes })}</span></div>
            <Button small action="replace-codes" busy={busy} onClick={onReplaceCodes}>{t('factor.recovery.replace')}</Button>
          </li>
        </ul>
      )}
      <div class="factor-actions">
        <Button small action="add-totp" busy={busy} onClick={onAddTotp}>{t(factors.some(({ kind }) => kind === 'totp') ? 'factor.totp.replace' : 'factor.totp.add')}</Button>
        {supportsPasskeys() && <Button small action="add-passkey" busy={busy} onClick={onAddPasskey}>{t('factor.passkey.add')}</Button>}
      </div>
    </>
  );
}
