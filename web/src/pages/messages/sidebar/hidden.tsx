import type { VNode } from 'preact';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { s } from '../../../ui/text/spaces';
import { runAction, useMessaging, useSelector } from '../context';

/** A hidden space is in the list only while it is open. */
export const isListed = (space: Space, selected: string): boolean => !space.hidden || space.id === selected;

/** Takes the place of Leave in a direct space, whose members are fixed. */
export function HideButton({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const hidden = useSelector(() => space.hidden);
  const toggleHidden = async (): Promise<void> => {
    if (!await runAction(messaging, space.setHidden(!hidden)) || hidden) return;
    messaging.app.visit('/messages');
    messaging.app.notice(s('hidden'));
  };
  return <Button small action={hidden ? 'show-space' : 'hide-space'} onClick={toggleHidden}>{s(hidden ? 'unhide' : 'hide')}</Button>;
}
