import type { ComponentChildren, VNode } from 'preact';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { Link } from '../../account/link';
import { runAction, useMessaging, useSelector } from '../context';
import type { Messaging } from '../context';
import { BotTag, ExternalTag, PresenceAvatar } from '../people/labels';
import { titleOf } from '../people/names';
import { describePresence } from '../presence/labels';

export function ConversationHeader({ space, children }: { space: Space; children: ComponentChildren }): VNode {
  const messaging = useMessaging();
  const { title, subtitle, external } = useSelector((client) => ({ title: titleOf(client, space), subtitle: describeSpace(client, space), external: space.info.external }));
  const { peer } = space.info;
  return (
    <header class="msg-bar">
      <Link app={messaging.app} href="/messages" class="plain msg-back" aria-label={m('back')}><Icon name="down" /></Link>
      <div class="msg-who">
        <PresenceAvatar name={title} account={peer} />
        <div class="msg-lines">
          <div class="msg-tagged"><h2>{title}</h2><BotTag account={peer} />{external && <ExternalTag />}</div>
          <span class="help">{subtitle}</span>
        </div>
      </div>
      <Button small class="msg-meet" icon="camera" action="start-meeting" aria-label={m('startMeeting')} onClick={() => runAction(messaging, startMeeting(messaging, space))}>
        {m('startMeeting')}
      </Button>
      {children}
    </header>
  );
}

function describeSpace(client: MessagingClient, { info: { peer, members } }: Space): string {
  if (!peer) return m(members === 1 ? 'memberCountOne' : 'memberCount', { count: members });
  return [describePresence(client, peer), client.directory.get(peer)?.email].filter(Boolean).join(' · ');
}

async function startMeeting({ app, client }: Messaging, space: Space): Promise<void> {
  const { room, link: meeting } = await app.meetings.createShared();
  await client.send(space, { text: '', meeting });
  await app.go(room);
}
