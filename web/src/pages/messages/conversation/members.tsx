import type { Space } from '../../../lib/messaging/space';
import { hasCode } from '../../../lib/messaging/transport';
import { MenuButton } from '../../../ui/components/menu';
import type { MenuEntry } from '../../../ui/components/menu';
import { m } from '../../../ui/text/messaging';
import { TranslatedError } from '../../../ui/translatederror';
import { runAction, useMessaging, useSelector } from '../context';
import type { Messaging } from '../context';
import { confirmRemoval, visitDirect } from '../dialogs';
import { memoByContent } from '../memo';
import { Affiliation, BotTag, ExternalTag, PresenceAvatar } from '../people/labels';
import { findBareName, isExternal, nameOf } from '../people/names';
import { canChangeRoles, canManageMembers, isOnlyModerator } from '../permissions';
import { StatusLine } from '../presence/labels';

interface MemberProps {
  readonly space: Space;
  readonly account: string;
  readonly moderator?: boolean;
  readonly addedBy?: string;
  /** Set for an account that is disabled or deleted. */
  readonly inactive?: 'suspendedMember' | 'removedMember';
}

export const MemberRow = memoByContent((member: MemberProps) => {
  const messaging = useMessaging();
  const { client } = messaging;
  const { space, account, moderator, addedBy, inactive } = member;
  const own = account === client.account;
  const { name, person, inviter, hasActions } = useSelector(() => ({
    name: findBareName(client, account), person: client.directory.get(account), inviter: addedBy && nameOf(client, addedBy),
    hasActions: own ? canChangeRoles(space) : !inactive || canManageMembers(space),
  }));
  return (
    <li data-account={account}>
      <span class="msg-person">
        <PresenceAvatar name={name} account={account} />
        <span class="msg-lines">
          <span class="msg-tagged">
            <span>{name}</span>
            {own && <span class="msg-tag">{m('you')}</span>}
            {moderator && <span class="msg-tag">{m('moderator')}</span>}
            <BotTag account={account} />
            {isExternal(client, account) && <ExternalTag />}
          </span>
          {person && <Affiliation person={person} />}
          <StatusLine account={account} />
          {inactive && <span class="help msg-suspended">{m(inactive)}</span>}
          {inviter && <span class="help msg-added-by">{m('addedBy', { name: inviter })}</span>}
        </span>
      </span>
      {hasActions && !space.info.peer && <MenuButton label={m('memberActions', { name })} menuLabel={m('more')} action="member-menu" entries={() => listActions(messaging, member)} />}
    </li>
  );
});

function listActions(messaging: Messaging, { space, account, moderator, inactive }: MemberProps): MenuEntry[] {
  const explainRefusal = (e: unknown): never => { throw hasCode(e, 'forbidden') ? new TranslatedError(m('promoteRefused')) : e; };
  const promoteMember = (): void => void runAction(messaging, space.members.promote(account).catch(explainRefusal));
  const demoteMember = (): Promise<void> => space.members.demote(account).catch(explainRefusal);
  const removeMember = (): void => confirmRemoval(messaging, {
    title: m('removeTitle', { name: nameOf(messaging.client, account) }), message: m('removeText'), label: m('remove'), run: () => space.members.remove(account),
  });
  if (account === messaging.client.account) {
    const resign = (): void => confirmRemoval(messaging, { title: m('resignTitle'), message: m('resignText'), label: m('resign'), run: demoteMember });
    return [{ label: m('resign'), action: 'demote', glyph: 'crown', run: resign }];
  }
  const entries: MenuEntry[] = [];
  if (!inactive) entries.push({ label: m('sendDirect'), action: 'direct', glyph: 'chat', run: () => void runAction(messaging, visitDirect(messaging, account)) });
  if (canChangeRoles(space) && !inactive) {
    entries.push(moderator ? { label: m('demote'), action: 'demote', glyph: 'crown', run: () => void runAction(messaging, demoteMember()) }
      : { label: m('promote'), action: 'promote', glyph: 'crown', run: promoteMember });
  }
  const needsModerator = moderator && (space.access.current?.open || isOnlyModerator(space, account));
  if (canManageMembers(space) && (space.info.moderator || !needsModerator)) entries.push({ label: m('remove'), action: 'remove', glyph: 'remove', danger: true, run: removeMember });
  return entries;
}
