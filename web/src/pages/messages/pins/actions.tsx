// The pin of one message.

import './pins.css';
import type { VNode } from 'preact';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { hasCode } from '../../../lib/messaging/transport';
import { Icon } from '../../../ui/components/icon';
import type { MenuEntry } from '../../../ui/components/menu';
import { s } from '../../../ui/text/spaces';
import { runAction, useSelector } from '../context';
import type { Messaging } from '../context';
import { canPin } from '../permissions';

export function listPinActions(messaging: Messaging, space: Space, { sequence, content }: Message): MenuEntry[] {
  if (!content || !canPin(space)) return [];
  const action = space.pinned.includes(sequence) ? 'unpin' : 'pin';
  const reportLimit = (e: unknown): void => {
    if (!hasCode(e, 'too_large')) throw e;
    messaging.app.notice(s('pins.full', { count: space.pinned.length }), 'warn');
  };
  return [{ label: s(action), action, glyph: 'pin', run: () => void runAction(messaging, space.setPinned(sequence, action === 'pin').catch(reportLimit)) }];
}

export function PinMark({ space, sequence }: { space: Space; sequence: number }): VNode | null {
  return useSelector(() => space.pinned.includes(sequence)) ? <p class="msg-pinned"><Icon name="pin" />{s('pinned')}</p> : null;
}
