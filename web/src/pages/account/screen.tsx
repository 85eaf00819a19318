// The account screen. The URL and the state of the sign-in select its page.

import './account.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { AccountState } from '../../lib/account/agent';
import type { AccountPage } from '../../lib/route';
import { ErrorBoundary } from '../../ui/components/boundary';
import { Button } from '../../ui/components/button';
import { SiteHeader } from '../../ui/components/header';
import { Icon } from '../../ui/components/icon';
import { useStore } from '../../ui/hooks';
import { useScreen } from '../../ui/screen';
import { t } from '../../ui/text/account';
import type { Key } from '../../ui/text/account';
import { AccountMenu } from './accountmenu';
import { ConfirmationCard } from './confirmation';
import type { AccountHost, HostProps } from './host';
import { saveFragment } from './oauth/api';
import { AuthorizationPage } from './oauth/page';
import { ProfilePage } from './profile/page';
import { Fingerprints, OfferedFingerprints } from './signin/fingerprints';
import type { ServiceChange } from './signin/fingerprints';
import { SignInPage } from './signin/page';
import { signOut } from './signout';

type Content = AccountPage | 'loading' | 'unavailable' | 'changed' | 'verify' | 'invited';

const titles: Record<Exclude<Content, 'loading'>, Key> = {
  'mine': 'account.title', 'sign-in': 'account.signIn', 'sign-up': 'account.signUp', 'reset': 'account.reset.title',
  'consent': 'oauth.title', 'device': 'oauth.device.title', 'unavailable': 'account.signIn', 'changed': 'account.changed.title',
  'verify': 'account.verify.title', 'invited': 'account.invited.title',
};

const isAuthorization = (content: Content): content is 'consent' | 'device' => content === 'consent' || content === 'device';

function selectContent({ service, user, changed, unverifiedService }: AccountState, page: AccountPage, previous: Content): Content {
  if (changed) return 'changed';
  if (unverifiedService) return 'verify';
  const hasInvitation = page === 'sign-up' && new URLSearchParams(location.hash.slice(1)).has('code');
  if (user && hasInvitation && previous !== 'sign-up' && previous !== 'mine') return 'invited';
  if (user) return isAuthorization(page) ? page : 'mine';
  if (service !== 'there') return service === 'none' ? 'unavailable' : 'loading';
  return page === 'mine' ? 'sign-in' : page;
}

/** Opens the sign-in page, which leads back to this page and its request. */
function redirectToSignIn(app: AccountHost): void {
  saveFragment();
  history.replaceState(null, '', `/sign-in?to=${encodeURIComponent(location.pathname)}`);
  void app.open();
}

function ChangedServicePage({ app, change }: HostProps<'account' | 'goHome'> & { change: ServiceChange }): VNode {
  return (
    <div class="card stack">
      <div class="over-mark failed"><Icon name="warning" /></div>
      <h1>{t('account.changed.title')}</h1>
      <p>{t(change.isPinned ? 'account.changed.pinned' : 'account.changed.text')}</p>
      <Fingerprints change={change} />
      <div class="row">
        <Button variant="primary" onClick={() => app.goHome()}>{t('account.changed.no')}</Button>
        {!change.isPinned && <Button action="trust" onClick={() => app.account.do.trustChanged()}>{t('account.changed.yes')}</Button>}
      </div>
    </div>
  );
}

function VerifyServicePage({ app, lines }: HostProps<'account' | 'goHome'> & { lines: readonly string[] }): VNode {
  return (
    <div class="card stack">
      <h1>{t('account.verify.title')}</h1>
      <p>{t('account.verify.text')}</p>
      <OfferedFingerprints lines={lines} />
      <div class="row">
        <Button onClick={() => app.goHome()}>{t('account.changed.no')}</Button>
        <Button action="trust" onClick={() => app.account.do.trustChanged()}>{t('account.verify.yes')}</Button>
      </div>
    </div>
  );
}

/** The invitation stays in the URL, so signing out leads to its form. */
function InvitedPage({ app, current }: HostProps<'account' | 'goHome'> & { current: string }): VNode {
  const email = new URLSearchParams(location.hash.slice(1)).get('email');
  return (
    <div class="card stack">
      <h1>{t('account.invited.title')}</h1>
      <p>{t('account.invited.text', { current })} {email && t('account.invited.for', { email })}</p>
      <div class="row">
        <Button variant="primary" action="accept-invitation" onClick={() => signOut(app.account)}>{t('account.invited.accept')}</Button>
        <Button action="stay" onClick={() => app.goHome()}>{t('account.unsent.stay')}</Button>
      </div>
    </div>
  );
}

function Page({ app, content, accountState: { user, changed, unverifiedService } }: { app: AccountHost; content: Content; accountState: AccountState }): VNode | null {
  switch (content) {
    case 'loading': return null;
    case 'unavailable': return <div class="card"><h1>{t('error.no_accounts')}</h1><p class="help">{t('hint.no_accounts')}</p></div>;
    case 'verify': return <VerifyServicePage app={app} lines={unverifiedService ?? []} />;
    case 'changed': return changed && <ChangedServicePage app={app} change={changed} />;
    case 'invited': return user && <InvitedPage app={app} current={user.email} />;
    case 'mine': return user && <ProfilePage app={app} user={user} />;
    case 'consent':
    case 'device': return user && <AuthorizationPage account={app.account} flow={content} />;
    default: return <SignInPage app={app} form={content} />;
  }
}

export function AccountScreen({ app, page }: { app: AccountHost; page: AccountPage }): VNode {
  const accountState = useStore(app.account.store);
  const previous = useRef<Content>('loading');
  const content = selectContent(accountState, page, previous.current);
  // Another tab may have signed in while this one was at an identity provider.
  const hasDestination = page === 'sign-in' && new URLSearchParams(location.search).has('to');
  const hasJustSignedIn = content === 'mine' && page !== 'mine' && (hasDestination || (previous.current !== 'loading' && previous.current !== 'mine'));
  const needsSignIn = isAuthorization(content) && !accountState.user;

  useLayoutEffect(() => {
    previous.current = content;
    if (hasJustSignedIn) app.signedIn();
    else if (needsSignIn) redirectToSignIn(app);
  }, [content, needsSignIn]);
  useScreen(content === 'loading' ? null : t(titles[content]));

  return (
    <div class="page account">
      <SiteHeader app={app}><AccountMenu app={app} /></SiteHeader>
      {!hasJustSignedIn && (
        <main key={`${content} ${accountState.user?.id}`} class="account-body">
          {(content === 'mine' || content === 'sign-in') && <ErrorBoundary><ConfirmationCard app={app} /></ErrorBoundary>}
          <ErrorBoundary><Page app={app} content={content} accountState={accountState} /></ErrorBoundary>
        </main>
      )}
    </div>
  );
}
