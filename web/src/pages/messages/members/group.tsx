// Lets a moderator make the members of a space follow a directory group.

import './members.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { FollowedGroup } from '../../../lib/account/kms';
import { failureOf } from '../../../lib/api';
import type { Space } from '../../../lib/messaging/space';
import { retry } from '../../../lib/messaging/transport';
import { Button } from '../../../ui/components/button';
import { FormDialog } from '../../../ui/components/dialog';
import { ErrorDescriber, ErrorNotice, Notice } from '../../../ui/components/feedback';
import { TextField } from '../../../ui/components/fields';
import { useQuery } from '../../../ui/components/query';
import { memberText } from '../../../ui/text/members';
import { describeError } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import type { Messaging } from '../context';
import { confirmRemoval, showDialog } from '../dialogs';
import { useSettledText } from './search';

interface Group { readonly id: string; readonly name: string; readonly members: number }

export const describeGroup = ({ name = '', state }: FollowedGroup): string => memberText(state === 'deleted' ? 'group.deleted' : 'group.followed', { name });

/** An empty ID stands for no group. If this is interrupted after the KMS, `Members.list` completes it. */
async function saveGroup({ app, client }: Messaging, space: Space, group: string): Promise<void> {
  const kms = app.account.keys;
  await retry(async () => {
    if ((await space.access.queryResource()).fixed) await kms.markResource(space.resource, 'group');
    await kms.followGroup(space.resource, group);
  });
  await client.services.transport.call('PUT', `/spaces/${space.id}/group`, { group });
  await space.access.queryResource();
}

function describeRefusal(error: unknown): { summary: string; detail: string } {
  const { code } = failureOf(error);
  const isExplained = code === 'conflict' || code === 'forbidden';
  return { summary: isExplained ? memberText(`refused.${code}`) : describeError(code), detail: '' };
}

function FollowDialog({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState('');
  const text = useSettledText(typed.trim());
  const { data, error } = useQuery(() => messaging.app.account.do.callIdentity('GET', `/v1/directory/groups?search=${encodeURIComponent(text)}`), [text]);
  const groups = (data as { groups: Group[] } | undefined)?.groups;
  return (
    <ErrorDescriber.Provider value={describeRefusal}>
      <FormDialog name="follow-group" title={memberText('follow')} submitLabel={memberText('follow.confirm')}
        submit={{ action: 'confirm', disabled: !groups?.some(({ id }) => id === chosen) }} onSubmit={() => saveGroup(messaging, space, chosen)}>
        <p>{memberText('follow.text')}</p>
        <TextField id="msg-group-search" label={memberText('follow.search')} maxLength={100} value={typed} onChange={setTyped} />
        <div class="msg-group-choices">
          <div role="radiogroup" aria-label={memberText('group')}>
            {groups?.map(({ id, name, members }) => (
              <label key={id} class="msg-check">
                <input type="radio" name="group" checked={id === chosen} onChange={() => setChosen(id)} />
                <span>{memberText('follow.option', { name, count: members })}</span>
              </label>
            ))}
          </div>
          <p class="help" role="status">{groups?.length === 0 && memberText('follow.none')}</p>
          <ErrorNotice error={error} />
        </div>
        <Notice tone="warning">{memberText('follow.warning')}</Notice>
      </FormDialog>
    </ErrorDescriber.Provider>
  );
}

/** Counts the members whom the KMS lists and the appliance does not. They are being added, or were added by version 0.5.0 despite a contact rule. */
function countUnreached({ members, info }: Space): number {
  return ((members.isPaged ? members.pages.summary?.memberCount : members.current?.length) ?? 0) - info.members;
}

export function GroupSetting({ space }: { space: Space }): VNode | null {
  const messaging = useMessaging();
  const { access, canChange } = useSelector(() => ({ access: space.access.current, canChange: space.info.moderator && !space.info.host }));
  const unreached = useSelector(() => countUnreached(space));
  const group = access?.group;
  if (!access || (!group && !canChange)) return null;
  const confirmStop = (): void => confirmRemoval(messaging, {
    title: memberText('unfollow.title'), message: memberText('unfollow.text'), label: memberText('unfollow'), run: () => saveGroup(messaging, space, ''),
  });
  return (
    <section class="stack tight" data-section="group">
      <h3>{memberText('group')}</h3>
      <p class="help">{group ? describeGroup(group) : memberText('group.none')}</p>
      {group?.state === 'waiting' && <Notice tone="warning">{memberText('group.waiting')}</Notice>}
      {group && canChange && unreached > 0 && <Notice tone="warning">{memberText('group.unreached', { count: unreached })}</Notice>}
      {canChange && (
        <Button small action="follow-group" onClick={() => showDialog(messaging, <FollowDialog space={space} />)}>{memberText(group ? 'follow.other' : 'follow')}</Button>
      )}
      {canChange && group && <Button small action="unfollow-group" onClick={confirmStop}>{memberText('unfollow')}</Button>}
    </section>
  );
}
