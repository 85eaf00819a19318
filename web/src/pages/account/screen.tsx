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

type Content = AccountPage | 'loading' | 'unavailable' | 'changed' | 'verify';

const titles: Record<Exclude<Content, 'loading'>, Key> = {
  'mine': 'account.title', 'sign-in': 'account.signIn', 'sign-up': 'account.signUp', 'reset': 'account.reset.title',
  'consent': 'oauth.title', 'device': 'oauth.device.title', 'unavailable': 'account.signIn', 'changed': 'account.changed.title',
  'verify': 'account.verify.title',
};

const isAuthorization = (content: Content): content is 'consent' | 'device' => content === 'consent' || content === 'device';

function selectContent({ service, user, changed, unverifiedService }: AccountState, page: AccountPage): Content {
  if (changed) return 'changed';
  if (unverifiedService) return 'verify';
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

function Page({ app, content, accountState: { user, changed, unverifiedService } }: { app: AccountHost; content: Content; accountState: AccountState }): VNode | null {
  switch (content) {
    case 'loading': return null;
    case 'unavailable': return <div class="card"><h1>{t('error.no_accounts')}</h1><p class="help">{t('hint.no_accounts')}</p></div>;
    case 'verify': return <VerifyServicePage app={app} lines={unverifiedService ?? []} />;
    case 'changed': return changed && <ChangedServicePage app={app} change={changed} />;
    case 'mine': return user && <ProfilePage app={app} user={user} />;
    case 'consent':
    case 'device': return user && <AuthorizationPage account={app.account} flow={content} />;
    default: return <SignInPage app={app} form={content} />;
  }
}

export function AccountScreen({ app, page }: { app: AccountHost; page: AccountPage }): VNode {
  const accountState = useStore(app.account.store);
  const content = selectContent(accountState, page);
  const previous = useRef<Content>('loading');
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
