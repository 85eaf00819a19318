import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { lookUpNames } from '../accounts/names';
import { NameCell } from '../accounts/parts';
import { api, useQuery } from '../ui';

const t = consoleText('messaging/spaces');

const shownMembers = 3;

/** Names a space by its members, moderators first, because its title is encrypted. */
async function describeSpace(space: string): Promise<string> {
  const { members } = await api.get('/admin/v1/messaging/spaces/{space}/members', { path: { space } });
  const shown = members.toSorted((a, b) => Number(b.role === 'moderator') - Number(a.role === 'moderator')).slice(0, shownMembers);
  const known = await lookUpNames(shown.map(({ account }) => account));
  const names = shown.map(({ account }) => known.get(account)?.label ?? account).join(', ');
  if (members.length === 0) return t('noMembers');
  return t(members.length > shownMembers ? 'spaceOfMany' : 'spaceOf', { names, count: members.length - shownMembers });
}

export function SpaceName({ id }: { id: string }): VNode {
  const { data: name } = useQuery(() => describeSpace(id), [id]);
  return <NameCell name={name ?? id} detail={name && id} />;
}
