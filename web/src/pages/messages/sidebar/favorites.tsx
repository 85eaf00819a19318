import './sidebar.css';
import type { VNode } from 'preact';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';
import { IconButton } from '../../../ui/components/button';
import { s } from '../../../ui/text/spaces';
import { runAction, useMessaging, useSelector } from '../context';

/** Returns the spaces in the order of the sidebar: the favorites and then the others, each by recency. */
export function listSpacesInOrder({ spaces }: MessagingClient): Space[] {
  return [...spaces.filter((space) => space.favorite), ...spaces.filter((space) => !space.favorite)];
}

export function FavoriteButton({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const favorite = useSelector(() => space.favorite);
  return (
    <IconButton class="plain msg-favorite" icon="star" label={s('favorite')} action="favorite" aria-pressed={favorite}
      onClick={() => void runAction(messaging, space.setFavorite(!favorite))} />
  );
}
