// The links between the shell's views: a rail at the side, or a bar at the bottom of a phone.

import type { ComponentChildren, VNode } from 'preact';
import type { MessagingClient } from '../../lib/messaging/client';
import { viewPaths } from '../../lib/route';
import { Brand } from '../../ui/components/brand';
import { Icon } from '../../ui/components/icon';
import type { IconName } from '../../ui/components/icon';
import { t } from '../../ui/text/shell';
import { Link } from '../account/link';
import type { ViewProps } from '../viewprops';
import { getPhone } from '../messages/calls/phone';
import { useSelector } from '../messages/context';
import { pathOfSpace } from '../messages/route';
import type { Connection } from './connection';
import { views } from './slots';
import { countUnreadSpaces } from './unread';
import { UserMenu } from './usermenu';

type CountBadge = (client: MessagingClient) => number;

export function NavigationBar({ app, state, connection: { messaging, isOff } }: ViewProps & { connection: Connection }): VNode {
  const current = app.navigation.view;
  const attendance = messaging && current === 'meeting' ? getPhone(messaging.client).attendance : null;
  const paths = attendance ? { ...viewPaths, messages: pathOfSpace(attendance.call.spaceId) } : viewPaths;
  const renderLink = (view: keyof typeof viewPaths, icon: IconName, count?: CountBadge): VNode => (
    <Link app={app} href={paths[view]} class="shell-link" title={t(`shell.${view}`)} aria-current={view === current ? 'page' : undefined}>
      <span class="shell-icon"><Icon name={icon} /></span>
      <span class="shell-label">{t(view === 'activity' ? 'shell.activity.short' : `shell.${view}`)}</span>
      {messaging && count && <Badge count={count} />}
    </Link>
  );
  const isCompact = state.screen === 'meeting' && current === 'meeting';
  return (
    <nav class={isCompact ? 'shell-nav compact' : 'shell-nav'} aria-label={t('shell.navigation')} data-navigation>
      <div class="shell-brand"><Brand nameOptional /></div>
      {!isOff && renderLink('messages', 'chat', countUnreadSpaces)}
      {!isOff && renderLink('activity', 'at', views.activity.countBadge)}
      {!isOff && renderLink('calls', 'telephone', views.calls.countBadge)}
      {renderLink('home', 'calendar')}
      {renderLink('recordings', 'record')}
      <UserMenu app={app} messaging={messaging} />
    </nav>
  );
}

function Badge({ count: select }: { count: CountBadge }): ComponentChildren {
  const count = useSelector(select);
  return count > 0 && <span class="shell-badge" role="img" aria-label={t('shell.unread', { count })}>{count > 99 ? '99+' : count}</span>;
}
