import type { ComponentChildren, VNode } from 'preact';
import type { Space } from '../../../lib/messaging/space';
import { joinClasses } from '../../../ui/classes';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { Link } from '../../account/link';
import { useMessaging, useSelector } from '../context';
import { memoByContent } from '../memo';
import { needsAttention } from '../notifications';
import { BotTag, ExternalTag, PresenceAvatar } from '../people/labels';
import { titleOf } from '../people/names';
import { pathOfSpace } from '../route';
import { LastMessage, LastTime } from './excerpt';

export const SpaceRow = memoByContent(({ space, isSelected }: { space: Space; isSelected: boolean }) => {
  const { app } = useMessaging();
  const { title, peer, external, notify } = useSelector((client) => {
    const { info } = space;
    return { title: titleOf(client, space), peer: info.peer, external: info.external, notify: info.notify };
  });
  const { unread, mentioned } = useSelector(() => ({ unread: space.reads.countUnread(), mentioned: space.reads.hasMention() }));
  const count = unread > 99 ? '99+' : unread;
  const muted = notify === 'none';
  return (
    <li>
      <Link app={app} href={pathOfSpace(space.id)} class={joinClasses('msg-space', unread > 0 && !muted && 'unread')} aria-current={isSelected ? 'page' : 'false'}>
        <PresenceAvatar name={title} account={peer} />
        <span class="msg-lines">
          <span class="msg-tagged">
            <span class="msg-name">{title}</span>
            <BotTag account={peer} />
            {external && <ExternalTag />}
            <LastTime space={space} />
          </span>
          <span class="msg-tagged">
            <LastMessage space={space} />
            {muted && <Indicator class="msg-muted" label={m('muted')}><Icon name="soundOff" /></Indicator>}
            {mentioned && <Indicator class="msg-badge mention" label={m('mentionsYou')}>@</Indicator>}
            {unread > 0 && (
              <Indicator class={joinClasses('msg-badge count', !needsAttention(space) && 'quiet')} label={m('unreadCount', { count })}>{count}</Indicator>
            )}
          </span>
        </span>
      </Link>
    </li>
  );
});

function Indicator({ label, ...native }: { class?: string; label: string; children: ComponentChildren }): VNode {
  return <span role="img" aria-label={label} title={label} {...native} />;
}
