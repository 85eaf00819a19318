// Connects components to the messaging client.

import { createContext } from 'preact';
import { useContext, useLayoutEffect, useRef } from 'preact/hooks';
import type { MessagingClient } from '../../lib/messaging/client';
import { useStore } from '../../ui/hooks';
import type { Text } from '../../ui/i18n';
import type { ChangeFeed } from './changefeed';
import { isEqual } from './memo';
import { describeFailure, loadNames } from './refusals';
import type { Shell } from './shell';

export interface Messaging {
  readonly app: Shell;
  readonly client: MessagingClient;
  readonly changes: ChangeFeed;
}

export const MessagingContext = createContext<Messaging | null>(null);

export function useMessaging(): Messaging {
  const messaging = useContext(MessagingContext);
  if (!messaging) throw new Error('messages: component rendered without its context');
  return messaging;
}

/**
 * Reads mutable state, and renders the component when the result's content changes. An equal result
 * keeps its identity. `select` runs after every change, so it must be cheap.
 */
export function useSelector<T>(select: (client: MessagingClient) => T): T {
  const { client, changes } = useMessaging();
  const last = useRef<{ value: T } | null>(null);
  return useStore(changes, () => {
    const value = select(client);
    if (!last.current || !isEqual(last.current.value, value)) last.current = { value };
    return last.current.value;
  });
}

/** Runs an effect after mounting and after every change, without rendering. */
export function useChangeEffect(effect: () => void, dependencies: readonly unknown[]): void {
  const { changes } = useMessaging();
  useLayoutEffect(() => {
    changes.notify();
    return changes.subscribe(effect);
  }, [changes, ...dependencies]);
}

/** Waits for a user's action, shows a notice if it fails, and reports whether it succeeded. */
export function runAction({ app, client }: Messaging, action: Promise<unknown>): Promise<boolean> {
  return action.then(() => true, async (e: unknown) => {
    await loadNames(client, e);
    const { summary, detail } = describeFailure(client, e);
    app.notice((detail ? `${summary} (${detail})` : summary) as Text, 'warn');
    return false;
  });
}
