// The entry point of the lazily loaded messages page: it waits for the sign-in and the client.

import './messaging.css';
import './search/search.css';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { Unconfirmed } from '../../lib/account/confirmationservice';
import { failureOf } from '../../lib/api';
import type { MessagingClient } from '../../lib/messaging/client';
import { isTransient } from '../../lib/messaging/transport';
import { Notice } from '../../ui/components/feedback';
import { SiteHeader } from '../../ui/components/header';
import { useStore } from '../../ui/hooks';
import { describeError, m } from '../../ui/text/messaging';
import { AccountMenu } from '../account/accountmenu';
import { WaitingCard, confirmationPollMs, readUnconfirmed } from '../account/confirmation';
import { removeStaleCopies } from './saving';
import { connectClient } from './session';
import type { Shell } from './shell';
import { Workspace } from './workspace';

const reconnectMs = 3000;

export function MessagesPage({ app }: { app: Shell }): VNode {
  const { service, user, changed, device } = useStore(app.account.store);
  const needsSignIn = Boolean(changed) || (!user && service !== 'unknown');
  useEffect(() => void removeStaleCopies(), []);
  useLayoutEffect(() => {
    if (!needsSignIn || app.state.screen !== 'messages') return;
    history.replaceState(null, '', `/sign-in?to=${encodeURIComponent(location.pathname)}`);
    void app.open();
  }, [needsSignIn]);
  return <div class="msg-page">{user && !needsSignIn ? <SignedInPage key={device} app={app} /> : <StatusPage app={app} />}</div>;
}

function SignedInPage({ app }: { app: Shell }): VNode {
  const unconfirmed = useUnconfirmed(app);
  const { client, error, retry } = useClient(app, unconfirmed === null);
  if (client) return <Workspace app={app} client={client} />;
  if (error) return <StatusPage app={app}><Notice tone="danger" title={describeError(error)} onRetry={retry} /></StatusPage>;
  return <StatusPage app={app}>{unconfirmed && <WaitingCard unconfirmed={unconfirmed} />}</StatusPage>;
}

function StatusPage({ app, children }: { app: Shell; children?: ComponentChildren }): VNode {
  return (
    <>
      <SiteHeader app={app}><AccountMenu app={app} /></SiteHeader>
      <main class="account-body">{children ?? <p class="help" role="status">{m('loading')}</p>}</main>
    </>
  );
}

/** Polls until the sign-in needs no confirmation, and then returns null. Undefined precedes the first response. */
function useUnconfirmed(app: Shell): Unconfirmed | null | undefined {
  const [unconfirmed, setUnconfirmed] = useState<Unconfirmed | null>();
  useLayoutEffect(() => {
    let active = true;
    const poll = async (previous: Unconfirmed | null): Promise<void> => {
      if (!active) return;
      const current = await readUnconfirmed(app).catch(() => previous);
      setUnconfirmed(current);
      if (current) setTimeout(() => void poll(current), confirmationPollMs);
    };
    void poll(null);
    return () => { active = false; };
  }, [app]);
  return unconfirmed;
}

/** Connects once `enabled` is set, and again after a transient error. */
function useClient(app: Shell, enabled: boolean): { client?: MessagingClient; error?: string; retry(): void } {
  const [result, setResult] = useState<{ client?: MessagingClient; error?: string }>({});
  const [attempt, setAttempt] = useState(0);
  const retry = (): void => setAttempt(attempt + 1);
  useLayoutEffect(() => {
    if (!enabled) return;
    let active = true;
    connectClient(app).then((client) => setResult({ client }), (e: unknown) => {
      setResult({ error: failureOf(e).code });
      if (isTransient(e)) setTimeout(() => active && retry(), reconnectMs);
    });
    return () => { active = false; };
  }, [app, enabled, attempt]);
  return { ...result, retry };
}
