import type { VNode } from 'preact';
import { Avatar } from '../../../ui/components/avatar';
import { UserAvatar } from '../../account/photo';
import { useMessaging } from '../context';
import { isExternal } from './names';

/** The photo or the initials of an account. A group, whose `account` is empty, and a foreign account have no photo. */
export function AccountAvatar({ name, account }: { name: string; account: string }): VNode {
  const { app, client } = useMessaging();
  const bareName = (client.directory.isCached(account) && client.directory.get(account)?.name) || name; // an address has no initials
  if (isExternal(client, account)) return <Avatar name={bareName} />;
  return <UserAvatar account={app.account} user={{ id: account.slice(0, account.lastIndexOf('@')), name: bareName }} />;
}
