// Explains why a client without encryption waits at a guarded room.

import type { VNode } from 'preact';
import type { State } from '../../../lib/meeting/state';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';

/** Why the user waits; null unless it is for lack of encryption. */
export function describeUnencryptedWait({ lobby, unencryptedWait }: State): Text | null {
  return lobby && unencryptedWait ? t(`guard.wait.${unencryptedWait}`) : null;
}

/** On the preview page: that reason, and for a host the choice to join anyway. */
export function UnencryptedWait({ app, state }: ViewProps): VNode {
  const reason = describeUnencryptedWait(state);
  return (
    <div class="stack tight unencrypted-wait" hidden={!reason}>
      <p class="help" role="status">{reason}</p>
      {state.unencryptedWait === 'host' && <Button action="join-unencrypted" onClick={() => app.room.joinUnencrypted()}>{t('guard.join')}</Button>}
    </div>
  );
}
