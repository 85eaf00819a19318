// The title, the notification setting and the members of a space.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import type { Notify } from '../../../lib/messaging/wire';
import { Button } from '../../../ui/components/button';
import { Notice } from '../../../ui/components/feedback';
import { RadioGroup } from '../../../ui/components/fields';
import { m } from '../../../ui/text/messaging';
import { s } from '../../../ui/text/spaces';
import { hasDrafts } from '../composer/drafts';
import { runAction, useMessaging, useSelector } from '../context';
import { AddMembersDialog, confirmRemoval, maxTitleLength, showDialog } from '../dialogs';
import { MailAddresses } from '../incoming/mailsection';
import { IncomingWebhooks } from '../incoming/section';
import { MeetingsButton } from '../meetings/button';
import { GroupSetting } from '../members/group';
import { MemberList } from '../members/list';
import { canAskForNotifications } from '../notifications';
import { AccessSetting } from '../open/access';
import { canManageMembers, canRename, isOnlyModerator } from '../permissions';
import { renewPush } from '../pushsetup';
import { RetentionSetting } from '../retention/setting';
import { HideButton } from '../sidebar/hidden';
import { XmppSettings } from '../xmpp/contact';

export function Details({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const { showsRename, showsAdd } = useSelector(() => ({ showsRename: canRename(space), showsAdd: canManageMembers(space) }));
  const confirmLeave = (): void => confirmRemoval(messaging, {
    title: m('leaveTitle'), message: describeLeaving(messaging.client, space), label: m('leave'),
    async run() {
      await space.members.remove(messaging.client.account);
      messaging.app.visit('/messages');
    },
  });
  return (
    <div class="msg-details">
      {showsRename && <RenameForm space={space} />}
      {isXmppContact(space.info.peer) ? <XmppSettings contact={space.info.peer} /> : <MeetingsButton space={space} />}
      <NotificationSetting space={space} />
      <RetentionSetting space={space} />
      <AccessSetting space={space} />
      {!space.info.peer && !space.info.host && <><IncomingWebhooks space={space} /><MailAddresses space={space} /></>}
      <GroupSetting space={space} />
      <section>
        <header>
          <h3>{m('members')}</h3>
          {showsAdd && <Button small action="add-members" onClick={() => showDialog(messaging, <AddMembersDialog space={space} />)}>{m('addMembers')}</Button>}
        </header>
        <MemberList space={space} />
      </section>
      {space.info.peer ? <HideButton space={space} /> : <Button small class="msg-leave" action="leave-space" onClick={confirmLeave}>{m('leave')}</Button>}
    </div>
  );
}

function describeLeaving(client: MessagingClient, space: Space): string {
  const { host, members } = space.info;
  const isLast = members === 1;
  return [
    isLast ? m('leaveLast') : space.access.current?.open && !host ? s('open.leave') : m('leaveText'),
    !isLast && isOnlyModerator(space, client.account) && m('leaveSuccessor'),
    hasDrafts(client, space) && m('leaveDraft'),
  ].filter(Boolean).join(' ');
}

function RenameForm({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const stored = useSelector(() => space.info.title);
  const [title, setTitle] = useState(stored);
  const [isBlank, setBlank] = useState(false);
  useLayoutEffect(() => setTitle(stored), [stored]);
  const saveTitle = (e: Event): void => {
    e.preventDefault();
    setBlank(!title.trim());
    if (title.trim()) void runAction(messaging, space.setTitle(title.trim()));
  };
  return (
    <form class="field" onSubmit={saveTitle}>
      <label for="msg-rename">{m('groupTitle')}</label>
      <div class="join-row">
        <input class="input" id="msg-rename" autocomplete="off" maxLength={maxTitleLength} required value={title} onInput={(e) => setTitle(e.currentTarget.value)} />
        <Button type="submit" action="rename">{m('save')}</Button>
      </div>
      {isBlank && !title.trim() && <Notice tone="danger" title={m('titleMissing')} />}
    </form>
  );
}

function NotificationSetting({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const { stored, canAsk } = useSelector(() => ({ stored: space.info.notify, canAsk: canAskForNotifications() }));
  const [pending, setPending] = useState<Notify | null>(null);
  const options: [Notify, string][] = [['all', m('notifyAll')], ['mentions', m('notifyMentions')], ['none', m('notifyNone')]];
  const saveSetting = async (value: Notify): Promise<void> => {
    setPending(value);
    await runAction(messaging, space.setNotify(value));
    setPending((latest) => (latest === value ? null : latest));
  };
  const requestPermission = async (): Promise<void> => {
    await Notification.requestPermission();
    messaging.changes.notify();
    await renewPush(messaging.client);
  };
  return (
    <div class="stack tight">
      <RadioGroup name="notify" label={m('notify')} options={options} value={pending ?? stored} onChange={(value) => void saveSetting(value)} />
      {canAsk && <Button small action="allow-notifications" onClick={requestPermission}>{m('enableNotifications')}</Button>}
    </div>
  );
}
