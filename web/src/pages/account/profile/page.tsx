// The signed-in user's account page. Its lists reload after every change.

import './lists.css';
import type { VNode } from 'preact';
import type { User } from '../../../lib/account/identity';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/text/account';
import { FactorSettings } from '../factors/settings';
import type { HostProps } from '../host';
import { UserAvatar } from '../photo';
import { signOut } from '../signout';
import { ApplicationsSection } from './applications';
import { DevicesSection } from './devices';
import { InvitationSection, NameSection } from './forms';
import { GrantsSection } from './grants';
import { Section } from './parts';
import { PasswordSettings } from './password';
import { PhotoSection } from './photo';
import { SingleSignOnSection, useProviderLink } from './sso';

export function ProfilePage({ app, user }: HostProps<'account' | 'notice' | 'copy'> & { user: User }): VNode {
  const { account } = app;
  const link = useProviderLink(account, user.email);
  return (
    <div class="mine">
      <header class="mine-head">
        <UserAvatar account={account} user={user} />
        <div><h1>{user.name}</h1><p class="help">{user.email}</p></div>
        <Button action="sign-out" onClick={() => void signOut(account)}>{t('account.signOut')}</Button>
      </header>
      {user.roles.some((role) => role !== 'member' && role !== 'moderator') && (
        <Section title={t('account.console.title')} help={t('account.console.help')}>
          <div><a class="button" href="/admin-console" target="_blank" rel="noopener" data-action="open-console">{t('account.console.open')}</a></div>
        </Section>
      )}
      <PhotoSection app={app} user={user} />
      {link && <SingleSignOnSection account={account} link={link} />}
      <ErrorBoundary><DevicesSection app={app} /></ErrorBoundary>
      <ErrorBoundary><ApplicationsSection app={app} /></ErrorBoundary>
      <ErrorBoundary><GrantsSection app={app} /></ErrorBoundary>
      {user.roles.includes('admin') && <InvitationSection app={app} />}
      <NameSection app={app} initialName={user.name} />
      <PasswordSettings app={app} email={user.email} />
      <ErrorBoundary><Section title={t('factor.title')}><FactorSettings account={account} /></Section></ErrorBoundary>
    </div>
  );
}
