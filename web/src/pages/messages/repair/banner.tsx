// Explains a space that a restore of the KMS has damaged, and says who has repaired it.

import './repair.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import { SpaceRepair } from '../../../lib/messaging/repair';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { r } from '../../../ui/text/repair';
import { runAction, useMessaging, useSelector } from '../context';
import { showDialog } from '../dialogs';
import { nameOf } from '../people/names';
import { canManageMembers } from '../permissions';
import { RepairDialog } from './dialog';

const confirmationShownMs = 30 * 86_400_000;
const retryMs = 5000;

/** Returns why the KMS refuses the space, or null. It reloads the content once the refusal ends. */
function useRefusal(space: Space, repair: SpaceRepair): 'lost' | 'refused' | null {
  const isRefused = useSelector(() => space.access.isRefused);
  const [cause, setCause] = useState<'lost' | 'refused' | null>(null);
  const wasRefused = useRef(false);
  useLayoutEffect(() => {
    let active = true;
    const updateCause = async (): Promise<void> => {
      if (!active) return;
      if (isRefused) setCause(await repair.checkLost() ? 'lost' : 'refused');
      else if (wasRefused.current) await repair.reloadContent();
      wasRefused.current = isRefused;
    };
    const attempt = (): void => void updateCause().catch(() => setTimeout(attempt, retryMs));
    attempt();
    return () => { active = false; };
  }, [repair, isRefused]);
  return isRefused ? cause : null;
}

export function RepairBanner({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const repair = useMemo(() => new SpaceRepair(messaging.client, messaging.app.account.keys, space), [space]);
  const refusal = useRefusal(space, repair);
  const { disputed, canManage, peerGone, confirmer } = useSelector((client) => {
    const { added, removed } = space.members.disputes;
    const { confirmedBy, confirmDate = '' } = space.access.recovery ?? {};
    return {
      disputed: added.length + removed.length > 0, canManage: canManageMembers(space), peerGone: space.info.peerGone,
      confirmer: confirmedBy && Date.now() - Date.parse(confirmDate) < confirmationShownMs && nameOf(client, confirmedBy),
    };
  });
  const openReview = async (): Promise<void> => {
    const review = await repair.fetchReview();
    if (review) showDialog(messaging, <RepairDialog space={space} repair={repair} review={review} />);
  };
  const state = refusal ?? (disputed && (canManage ? 'outdated' : 'waiting'));
  return (
    <div class="msg-repair" role="status">
      {state && (
        <div class="msg-banner" data-repair={state}>
          <Icon name="warning" /><span>{r(`banner.${state}`)}</span>
          {(state === 'lost' || state === 'outdated') && !peerGone && (
            <Button small action="review-members" onClick={() => runAction(messaging, openReview())}>{r('review')}</Button>
          )}
        </div>
      )}
      {confirmer && !refusal && <div class="msg-access"><p data-repair="confirmed"><Icon name="people" />{r('confirmed', { name: confirmer })}</p></div>}
    </div>
  );
}

/** Stands for a message that cannot be decrypted, with the likely cause. */
export function UnreadableText({ space, message }: { space: Space; message: Message }): VNode {
  const cause = useSelector(() => {
    if (space.access.isRefused) return 'refused';
    return message.created.getTime() < Date.parse(space.access.recovery?.restoreDate ?? '') ? 'lost' : null;
  });
  return <>{cause ? r(`message.${cause}`) : m('unreadable')}</>;
}
