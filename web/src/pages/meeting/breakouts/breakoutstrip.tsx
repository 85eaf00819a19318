// Names the user's breakout room and the remaining time. Hosts also see it in the main room.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useInterval } from '../../../ui/hooks';
import { duration, t } from '../../../ui/i18n';
import { translateRoomName } from '../../../ui/text/roomname';
import type { ViewProps } from '../../viewprops';

export function BreakoutStrip({ app, state: { breakout, breakouts: { rooms, endsAt }, role } }: ViewProps): VNode | null {
  const current = rooms.find((room) => room.id === breakout);
  if (!current && (role !== 'host' || rooms.length === 0)) return null;
  return (
    <div class="strip">
      <Icon name="tiles" />
      <span>{current ? translateRoomName(current.name) : t('breakout.open', { count: rooms.length })}</span>
      {endsAt > 0 && <Countdown key={endsAt} endsAt={endsAt} />}
      {current && <Button small action="back" onClick={() => void app.requests.move('')}>{t('breakout.back')}</Button>}
      {role === 'host' && <Button small action="breakouts" onClick={() => app.dialog('breakouts')}>{t('breakout.title')}</Button>}
    </div>
  );
}

function Countdown({ endsAt }: { endsAt: number }): VNode {
  const [now, setNow] = useState(Date.now);
  useInterval(() => setNow(Date.now()), 1000);
  return <time class="strip-time">{duration(Math.max(0, endsAt - now))}</time>;
}
