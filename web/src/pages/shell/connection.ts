// Connects the messaging client as soon as the sign-in and the feature switches allow it.

import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Unconfirmed } from '../../lib/account/confirmationservice';
import { isOverdue } from '../../lib/account/overdue';
import { failureOf } from '../../lib/api';
import type { MessagingClient } from '../../lib/messaging/client';
import { isTransient } from '../../lib/messaging/transport';
import { closeDialog } from '../../ui/components/dialog';
import { useEventListener } from '../../ui/hooks';
import { confirmationPollMs, readUnconfirmed } from '../account/confirmation';
import { ChangeFeed } from '../messages/changefeed';
import type { Messaging } from '../messages/context';
import { connectClient } from '../messages/session';
import type { Shell } from '../messages/shell';
import { hasCachedSpaces, openCache } from '../offline/records';

const reconnectMs = 3000;
const maxReconnectMs = 5 * 60_000;

export interface Connection {
  readonly messaging: Messaging | null;
  /** Messaging is turned off for the server or the account. */
  readonly isOff: boolean;
  readonly error: string | undefined;
  readonly unconfirmed: Unconfirmed | null | undefined;
  retry(): void;
}

export function useConnection(app: Shell): Connection {
  const isAllowed = app.account.allows('messaging');
  const unconfirmed = useUnconfirmed(app);
  const { client, error, retry } = useClient(app, isAllowed && unconfirmed === null && !app.account.state.changed);
  const messaging = useMemo(() => (client ? { app, client, changes: new ChangeFeed() } : null), [app, client]);
  useLayoutEffect(() => messaging?.client.on('change', messaging.changes.notify), [messaging]);
  useLayoutEffect(() => (messaging ? closeDialog : undefined), [messaging]);
  useLayoutEffect(() => {
    if (!isAllowed) void openCache(app.account).erase();
  }, [isAllowed]);
  useEventListener(document, 'visibilitychange', () => messaging?.changes.notify());
  return { messaging, unconfirmed, retry, error: isAllowed ? error : 'feature_disabled', isOff: !isAllowed || error === 'no_messaging' };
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
    // A device with a cache has been confirmed, and need not wait for a response. An overdue session would get none.
    void hasCachedSpaces(app.account).then((isCached) => (isCached || isOverdue(app.account.state)) && setUnconfirmed((known) => known ?? null));
    return () => { active = false; };
  }, [app]);
  return unconfirmed;
}

/** Connects once `enabled` is set, and again after an error. */
function useClient(app: Shell, enabled: boolean): { client?: MessagingClient; error?: string; retry(): void } {
  const [result, setResult] = useState<{ client?: MessagingClient; error?: string }>({});
  const [attempt, setAttempt] = useState(0);
  const retry = (): void => setAttempt(attempt + 1);
  useLayoutEffect(() => {
    if (!enabled) return setResult({});
    let active = true;
    connectClient(app).then(async ({ client, refused }) => {
      if (active) setResult({ client });
      if (await refused && active) retry();
    }, (e: unknown) => {
      const { code, cause, problem } = failureOf(e);
      setResult({ error: problem });
      if (cause === 'misdirected' || code === 'no_messaging') return;
      setTimeout(() => active && retry(), isTransient(e) ? reconnectMs : Math.min(1000 * 2 ** attempt, maxReconnectMs));
    });
    return () => { active = false; };
  }, [app, enabled, attempt]);
  return { ...result, retry };
}
