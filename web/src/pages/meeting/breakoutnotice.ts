// Tells the user which room they were moved to.

import { t } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { translateRoomName } from '../../ui/text/roomname';
import type { State } from '../../lib/meeting/state';

/**
 * Returns a function to call with every new state. A move precedes the list of the breakout rooms,
 * so its notice waits for the room's name.
 */
export function breakoutAnnouncer(announce: (text: Text) => void): (s: Pick<State, 'me' | 'breakout' | 'breakouts'>) => void {
  let announced = { me: '', breakout: '' };
  return ({ me, breakout, breakouts }) => {
    if (me !== announced.me) announced = { me, breakout: '' }; // every session starts in the main room
    const name = breakouts.rooms.find((room) => room.id === breakout)?.name;
    if (breakout === announced.breakout || (breakout !== '' && name === undefined)) return;
    announced = { me, breakout };
    announce(name === undefined ? t('notice.breakout.back') : t('notice.breakout.in', { name: translateRoomName(name) }));
  };
}
