// Names the user's breakout room and the remaining time. In the main room, hosts see it, and those who may return to a room.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { listMembersElsewhere } from '../../../lib/meeting/breakouts';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useInterval } from '../../../ui/hooks';
import { duration } from '../../../ui/i18n';
import { t } from '../../../ui/text/dialogs';
import { translateRoomName } from '../../../ui/text/roomname';
import type { ViewProps } from '../../viewprops';

export function BreakoutStrip({ app, state }: ViewProps): VNode | null {
  const { breakout, breakouts: { rooms, endsAt, assigned }, role } = state;
  const current = rooms.find((room) => room.id === breakout);
  const own = rooms.find((room) => room.id === assigned);
  const hands = listMembersElsewhere(state).filter(({ hand }) => hand).length;
  const handsLabel = t('breakout.hands', { count: hands });
  if (!current && !own && (role !== 'host' || rooms.length === 0)) return null;
  return (
    <div class="strip">
      <Icon name="tiles" />
      <span>{current ? translateRoomName(current.name) : t('breakout.open', { count: rooms.length })}</span>
      {endsAt > 0 && <Countdown key={endsAt} endsAt={endsAt} />}
      {current && <Button small action="back" onClick={() => void app.requests.move('')}>{t('breakout.back')}</Button>}
      {!current && own && <Button small action="rejoin-breakout" onClick={() => void app.requests.move(own.id)}>{t('breakout.rejoin', { name: translateRoomName(own.name) })}</Button>}
      {hands > 0 && <Button small icon="hand" action="hands-elsewhere" aria-label={handsLabel} title={handsLabel} onClick={() => app.panel('people')}>{hands}</Button>}
      {role === 'host' && <Button small action="breakouts" onClick={() => app.dialog('breakouts')}>{t('breakout.title')}</Button>}
    </div>
  );
}

function Countdown({ endsAt }: { endsAt: number }): VNode {
  const [now, setNow] = useState(Date.now);
  useInterval(() => setNow(Date.now()), 1000);
  return <time class="strip-time">{duration(Math.max(0, endsAt - now))}</time>;
}
