// The buttons that open the telephone dialog.

import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { Button, IconButton } from '../../../ui/components/button';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';
import { canDialIn, canDialOut, refreshDialIn } from './dialing';

/** The button in the participant list. */
export function PhoneButton({ app, state }: ViewProps): VNode | null {
  useEffect(() => void refreshDialIn(app.store), [app]);
  const dialsOut = canDialOut(state, app.account);
  if (!dialsOut && !canDialIn(state)) return null;
  return <IconButton icon="telephone" label={t(dialsOut ? 'phone.invite' : 'phone.join')} action="dial-in" onClick={() => app.dialog('phone')} />;
}

/** The button on the preview, which shows the first dial-in number. */
export function DialInButton({ app, state }: ViewProps): VNode | null {
  if (!canDialIn(state)) return null;
  const number = state.dialIn.numbers?.[0]?.number;
  return <Button class="dial-in" icon="telephone" action="dial-in" onClick={() => app.dialog('phone')}>{number ? t('phone.join.at', { number }) : t('phone.join')}</Button>;
}
