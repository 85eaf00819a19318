// The lock on the stage, and the strips about a fallback, alarms and withheld media.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';
import { describeAlarms, describeCauses, summarizeProtection } from './protection';

export function LockButton({ app, state }: ViewProps): VNode {
  const { protection, glyph, title } = summarizeProtection(state.encryption);
  return <IconButton class="lock" icon={glyph} label={title} action="encryption" data-protection={protection} onClick={() => app.dialog('encryption')} />;
}

/** A dismissed fallback is shown again when its causes change. */
export function EncryptionStrip({ app, state: { encryption } }: ViewProps): VNode {
  const [dismissed, setDismissed] = useState('');
  const isEncrypted = encryption.mode === 'encrypted';
  useLayoutEffect(() => {
    if (isEncrypted) setDismissed('');
  }, [isEncrypted, dismissed]);

  const { protection, title } = summarizeProtection(encryption);
  const warning = (protection === 'alarm' ? describeAlarms(encryption).slice(-2) : describeCauses(encryption).slice(0, 2)).join(' ');
  const isShown = warning !== '' && warning !== dismissed;
  const dismiss = (): void => {
    if (app.state.encryption.alarms.length === 0) setDismissed(warning);
    app.store.dispatch({ type: 'encryption', update: { set: { alarms: [] } } });
  };
  return (
    <div class="strip encryption" hidden={!isShown} data-protection={protection}>
      <Icon name="warning" />
      <span role="alert"><strong>{isShown && title}</strong> <bdi>{isShown && warning}</bdi></span>
      <Button small action="encryption-details" onClick={() => app.dialog('encryption')}>{t('e2ee.details')}</Button>
      {!encryption.paused && <IconButton icon="close" label={t('control.close')} action="dismiss" onClick={dismiss} />}
    </div>
  );
}

/** Shown while nothing is sent for lack of consent. It cannot be dismissed. */
export function WithheldStrip({ app, state }: ViewProps): VNode {
  return (
    <div class="strip encryption-withheld" hidden={state.consent.pending.length === 0}>
      <Icon name="micOff" />
      <span role="alert"><strong>{t('consent.held.title')}</strong> {t('consent.held')}</span>
      <Button small variant="primary" action="consent-review" onClick={() => app.room.sendConsent.setDeclined(false)}>{t('consent.review')}</Button>
    </div>
  );
}
