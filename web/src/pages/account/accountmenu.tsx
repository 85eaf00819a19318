import type { VNode } from 'preact';
import { Avatar } from '../../ui/components/avatar';
import { useStore } from '../../ui/hooks';
import { t } from '../../ui/i18n';
import type { HostProps } from './host';
import { Link } from './link';

/** A sign-in that starts on a meeting's page returns there. */
function buildSignInPath(): string {
  return location.pathname.startsWith('/m/') ? `/sign-in?to=${encodeURIComponent(location.pathname)}` : '/sign-in';
}

/** The header's link to the user's account, or to the sign-in page. */
export function AccountMenu({ app }: HostProps<'account' | 'state' | 'visit'>): VNode {
  const { service, user } = useStore(app.account.store);
  return (
    <span class="corner">
      {user && <Link app={app} href="/account" class="corner-who" title={t('account.of', { name: user.name })}><Avatar name={user.name} /><span>{user.name}</span></Link>}
      {!user && service === 'there' && app.state.screen !== 'account' && <Link app={app} href={buildSignInPath()} class="button small">{t('account.signIn')}</Link>}
    </span>
  );
}
