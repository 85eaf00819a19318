// Shows an account's presence and status.

import type { VNode } from 'preact';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Presence } from '../../../lib/messaging/wire';
import { useStore } from '../../../ui/hooks';
import { activityText } from '../../../ui/text/activity';
import { m } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import './presence.css';

type Availability = Presence | 'meeting' | 'silenced';

function getAvailability({ activity, statuses }: MessagingClient, account: string): Availability | undefined {
  const presence = activity.getPresence(account);
  if (presence && statuses.isSilenced(account)) return 'silenced';
  return activity.isInMeeting(account) ? 'meeting' : presence;
}

function describeAvailability(state: Availability): string {
  if (state === 'meeting' || state === 'silenced') return activityText(state);
  return m(state === 'offline' ? 'presenceOffline' : state);
}

/** Returns the availability and the status text, or nothing for an account that is not followed. */
export function describePresence(client: MessagingClient, account: string): string {
  const state = getAvailability(client, account);
  return state ? [describeAvailability(state), client.statuses.get(account).text].filter(Boolean).join(' · ') : '';
}

function Dot({ state, label }: { state: Availability; label: string }): VNode {
  return <span class="msg-presence" role="img" aria-label={label} title={label} data-presence={state} />;
}

export function PresenceDot({ account }: { account: string }): VNode | null {
  const { state, label } = useSelector((client) => ({ state: getAvailability(client, account), label: describePresence(client, account) }));
  return state ? <Dot state={state} label={label} /> : null;
}

export function OwnPresenceDot(): VNode {
  const { app } = useMessaging();
  const online = useStore(app.store, ({ screen }) => (screen === 'meeting' ? 'meeting' : 'active'));
  const { connected, isSilenced } = useSelector((client) => ({ connected: client.connected, isSilenced: client.statuses.isSilenced() }));
  const reachable = connected ? online : 'offline';
  const state = isSilenced ? 'silenced' : reachable;
  return <Dot state={state} label={describeAvailability(state)} />;
}

export function StatusLine({ account }: { account: string }): VNode | null {
  const text = useSelector(({ activity, statuses }) => activity.getPresence(account) && statuses.get(account).text);
  return text ? <span class="help" title={text}><bdi>{text}</bdi></span> : null;
}
