import type { VNode } from 'preact';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/dialogs';
import type { ViewProps } from '../../viewprops';

/** Says that a rejoin has put the user in the main room, and tells a host that the breakout rooms have closed. */
export function BreakoutLossStrip({ app, state: { breakoutLoss: loss } }: ViewProps): VNode | null {
  if (!loss) return null;
  return (
    <div class="strip breakout-loss" role="alert">
      <Icon name="warning" />
      <span>{loss.haveRoomsClosed && t('breakout.lost.rooms')} {loss.isDisplaced && t('breakout.lost.own')}</span>
      <Button small action="dismiss-breakout-loss" onClick={() => app.store.dispatch({ type: 'breakoutLoss' })}>{t('control.close')}</Button>
    </div>
  );
}
