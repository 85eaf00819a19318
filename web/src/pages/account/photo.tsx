import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Account } from '../../lib/account/account';
import { Photos } from '../../lib/account/photos';
import { Avatar } from '../../ui/components/avatar';
import { useStore } from '../../ui/hooks';

let current: Photos | null = null;

/** Returns the photos of this sign-in. */
export function getPhotos(account: Account): Photos {
  if (current) return current;
  const { device, user } = account.state;
  const unsubscribe = account.store.subscribe(() => {
    if (account.state.device === device) return;
    unsubscribe();
    current = null;
  });
  return current = new Photos(account.do, user?.id ?? '');
}

/** Returns the URL of a user's photo, or ''. */
export function usePhoto(account: Account, user: string): string {
  const photos = getPhotos(account);
  return useStore(useMemo(() => ({ get: () => photos.getUrl(user), subscribe: (listener: () => void) => photos.subscribe(user, listener) }), [photos, user]));
}

/** The photo or the initials of a user of the own organization. */
export function UserAvatar({ account, user }: { account: Account; user: { id: string; name: string } }): VNode {
  const photo = usePhoto(account, user.id);
  return photo ? <img class="avatar" src={photo} alt="" draggable={false} /> : <Avatar name={user.name} />;
}
