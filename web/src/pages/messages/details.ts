// The side panel with the title, the notification setting and the members of a space.

import { raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h, setChildren } from '../../ui/dom';
import { menuFor } from '../../ui/menu';
import type { Entry } from '../../ui/menu';
import { choice } from '../../ui/parts';
import type { Member } from '../../lib/messaging/members';
import type { Space } from '../../lib/messaging/space';
import { hasCode } from '../../lib/messaging/transport';
import type { Notify, Presence } from '../../lib/messaging/wire';
import { botTag } from './bottag';
import { PartCache, iconButton, onChange, perform, textButton } from './context';
import type { Context, Part } from './context';
import { confirmAction, maxTitleLength, openAddMembersDialog, visitDirect } from './dialogs';
import { badgeAvatar, describeAffiliation, externalTag, isExternal, nameOf } from './names';
import { canAskForNotifications } from './notifications';
import { renewPush } from './pushsetup';

interface ListedMember extends Member { readonly suspended?: boolean; readonly removed?: boolean }

const canManage = ({ info }: Space): boolean => !info.peer && (info.moderator || !info.moderated);
const canManageMembers = (space: Space): boolean => canManage(space) && !space.info.host;

export function details(context: Context, space: Space): Part {
  const { app, client } = context;
  const title = h('input', { class: 'input', id: 'msg-rename', autocomplete: 'off', maxLength: maxTitleLength });
  title.required = true;
  const rename = h('form', { class: 'field', on: { submit: (e) => { e.preventDefault(); void perform(context, space.setTitle(title.value.trim())); } } },
    h('label', { for: title.id }, m('groupTitle')), h('div', { class: 'join-row' }, title, h('button', { class: 'button', type: 'submit', data: { action: 'rename' } }, m('save'))));
  const options: [Notify, Text][] = [['all', m('notifyAll')], ['mentions', m('notifyMentions')], ['none', m('notifyNone')]];
  const showNotify = (value: Notify): void => { for (const radio of notify.querySelectorAll('input')) radio.checked = radio.value === value; };
  const notify = choice('notify', m('notify'), options, space.info.notify, (value) => void perform(context, space.setNotify(value)).then((done) => done || showNotify(space.info.notify)));
  const allow = textButton(m('enableNotifications'), 'allow-notifications', () => void Notification.requestPermission().then(context.redraw).then(() => renewPush(client)));
  const add = textButton(m('addMembers'), 'add-members', () => openAddMembersDialog(context, space));
  const members = h('ul', { class: 'msg-members' });
  const leave = textButton(m('leave'), 'leave-space', () => confirmAction(m('leaveTitle'), m('leaveText'), m('leave'), async () => {
    await space.members.remove(client.account);
    app.visit('/messages');
  }), 'small msg-leave');
  leave.hidden = space.info.peer !== '';
  const rows = new PartCache<Part>();
  const drawTitle = onChange((text: string) => { title.value = text; });
  const drawNotify = onChange(showNotify);
  const removedAccounts = new Set<string>();
  const checkSuspended = onChange((accounts: string) => void client.directory.findRemoved(accounts.split(' ')).then((found) => {
    for (const account of found) removedAccounts.add(account);
    if (found.length > 0) context.redraw();
  }, () => undefined)); // after a failure, they are shown as inactive

  return {
    element: h('div', { class: 'msg-details' }, rename, h('div', { class: 'stack tight' }, notify, allow),
      h('section', {}, h('header', {}, h('h3', {}, m('members')), add), members), leave),
    update() {
      rename.hidden = !canManage(space) || space.info.archived === true;
      add.hidden = !canManageMembers(space);
      allow.hidden = !canAskForNotifications();
      drawTitle(space.info.title);
      drawNotify(space.info.notify);
      checkSuspended(space.members.suspended.join(' '));
      const absent = space.members.suspended.map((account) => ({ account, moderator: false, read: 0, suspended: true, removed: removedAccounts.has(account) }));
      const listed: ListedMember[] = [...space.members.current ?? [], ...absent];
      setChildren(members, rows.sync(listed, ({ account, moderator, addedBy, suspended, removed }) => `${account} ${moderator} ${addedBy} ${suspended} ${removed}`,
        (member) => memberRow(context, space, space.info.peer ? { ...member, moderator: false, addedBy: '' } : member)).map((row) => row.element));
    },
  };
}

function memberRow(context: Context, space: Space, { account, moderator, addedBy, suspended, removed }: ListedMember): Part {
  const { client } = context;
  const own = account === client.account;
  const who = h('span', { class: 'msg-person' });
  const more = iconButton('more', raw(''), 'member-menu');
  const explainRefusal = (e: unknown): void => {
    if (!hasCode(e, 'forbidden')) throw e;
    context.app.notice(m('promoteRefused'), 'warn');
  };
  const listActions = (): Entry[] => {
    const entries: Entry[] = suspended ? [] : [{ label: m('sendDirect'), action: 'direct', glyph: 'chat', run: () => void perform(context, visitDirect(context, account)) }];
    if (space.info.moderator && !space.info.host && !moderator && !suspended) entries.push({ label: m('promote'), action: 'promote', glyph: 'crown', run: () => void perform(context, space.members.promote(account).catch(explainRefusal)) });
    const remove = (): void => confirmAction(m('removeTitle', { name: nameOf(client, account) }), m('removeText'), m('remove'), () => space.members.remove(account));
    if (canManageMembers(space)) entries.push({ label: m('remove'), action: 'remove', glyph: 'remove', danger: true, run: remove });
    return entries;
  };
  const draw = onChange((name: Text, presence: Presence | undefined, adder: Text | null) => {
    more.ariaLabel = more.title = m('memberActions', { name });
    const tags = [own && h('span', { class: 'msg-tag' }, m('you')), moderator && h('span', { class: 'msg-tag' }, m('moderator')), botTag(account), isExternal(client, account) && externalTag()];
    who.replaceChildren(badgeAvatar(name, false, presence),
      h('span', { class: 'msg-lines' }, h('span', { class: 'msg-tagged' }, h('span', {}, name), ...tags), ...describeAffiliation(client.directory.get(account)),
        suspended ? h('span', { class: 'help msg-suspended' }, m(removed ? 'removedMember' : 'suspendedMember')) : null,
        adder ? h('span', { class: 'help msg-added-by' }, m('addedBy', { name: adder })) : null));
  });
  return {
    element: h('li', { data: { account } }, who, more, menuFor(more, m('more'), listActions)),
    update() {
      more.hidden = own || space.info.peer !== '' || (suspended === true && !canManageMembers(space));
      draw(nameOf(client, account), client.activity.getPresence(account), addedBy ? nameOf(client, addedBy) : null);
    },
  };
}
