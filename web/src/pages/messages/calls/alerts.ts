// The sounds of calls and messages, and the system notification of a call. They do not depend on
// rendering, which a hidden tab suspends.

import type { MessagingClient } from '../../../lib/messaging/client';
import { areSoundsOn, playSound, repeatSound, setSoundsOn } from '../../../lib/sounds';
import type { Sound } from '../../../lib/sounds';
import type { MenuEntry } from '../../../ui/components/menu';
import { t } from '../../../ui/i18n';
import { c } from '../../../ui/text/calls';
import { d } from '../../../ui/text/dialpad';
import { shouldNotify } from '../notifications';
import { nameOf } from '../people/names';
import { findRegistration } from '../pushsetup';
import { pathOfSpace } from '../route';
import { replaceNotification } from '../replacenotification';
import type { Shell } from '../shell';
import { nameParty } from '../telephone/labels';
import { Line } from '../telephone/line';
import { listParties } from './call';
import type { Call } from './call';
import { checkMeetingMembers } from './membercheck';
import { Phone } from './phone';
import { tagCall } from './pushnotification';

/** How long a hidden tab waits for another tab or device to mark a message as read. */
const readElsewhereMs = 1500;

export function startCalls(app: Shell, client: MessagingClient, signal: AbortSignal): void {
  const phone = new Phone(app, client, signal);
  checkMeetingMembers(app, client, phone, signal);
  const line = new Line(app, client, signal);
  const setSound = runWhileSet<Sound>(signal, repeatSound);
  const setIncoming = runWhileSet<Call>(signal, (call, ended) => notifyOfCall(client, call, ended).catch(() => undefined));
  const setTelephoneCall = runWhileSet<string>(signal, (_id, ended) => notifyOfTelephoneCall(line, ended).catch(() => undefined));
  const update = (): void => {
    const { incoming, attendance } = phone;
    const outgoing = attendance?.isAlone ? attendance.call.state : null;
    const isCalling = !outgoing?.answered && listParties(outgoing, 'ringing').length > 0;
    setIncoming(incoming);
    setTelephoneCall(line.incoming?.id);
    if (incoming || line.incoming) setSound(app.state.screen === 'meeting' || line.isBusy ? 'waiting' : 'ring');
    else setSound(isCalling ? 'ringback' : undefined);
  };
  client.on('change', update);
  signal.addEventListener('abort', app.store.subscribe(update));
  client.on('message', (space, message, isNew) => {
    const isWanted = (): boolean => app.state.screen !== 'meeting' && !line.isBusy && shouldNotify(app, client, space, message);
    if (isNew && isWanted()) setTimeout(() => isWanted() && void playSound('message'), document.hidden ? readElsewhereMs : 0);
  });
}

export function listSoundEntries(): MenuEntry[] {
  return [{ label: t('settings.sounds'), action: 'sounds', glyph: 'sound', toggle: true, checked: areSoundsOn(), run: () => setSoundsOn(!areSoundsOn()) }];
}

/** Returns a setter. Each new value starts a task, and aborts that of the previous value. */
function runWhileSet<T>(closed: AbortSignal, task: (value: T, signal: AbortSignal) => Promise<void>): (value: T | undefined) => void {
  let current: T | undefined;
  let controller = new AbortController();
  closed.addEventListener('abort', () => controller.abort());
  return (value) => {
    if (value === current) return;
    controller.abort();
    [current, controller] = [value, new AbortController()];
    if (value !== undefined) void task(value, controller.signal);
  };
}

const needsNotification = (): boolean => !document.hasFocus() && 'Notification' in window && Notification.permission === 'granted';

/** Fails in mobile browsers, unless there is a service worker. */
async function notifyOfCall(client: MessagingClient, call: Call, ended: AbortSignal): Promise<void> {
  const caller = call.card?.sender;
  if (!caller || !needsNotification()) return;
  const over = new Promise((resolve) => ended.addEventListener('abort', resolve));
  if (!client.directory.get(caller)) await client.directory.lookUp(caller);
  const close = await showNotification(call, c('callFrom', { name: nameOf(client, caller) }), { requireInteraction: true });
  await over;
  if (call.ownState === 'missed') await showNotification(call, c('missed'), { silent: true });
  else await close();
}

async function notifyOfTelephoneCall({ incoming, history }: Line, ended: AbortSignal): Promise<void> {
  if (!incoming || !needsNotification()) return;
  const over = new Promise((resolve) => ended.addEventListener('abort', resolve));
  const call = { spaceId: '', sequence: Date.parse(incoming.started) }; // as in its push message
  const body = d(incoming.verified ? 'verified' : 'unverified');
  const close = await showNotification(call, d('callFrom', { name: nameParty(incoming) }), { body, requireInteraction: true });
  await over;
  if (history.listUnseen().some(({ id }) => id === incoming.id)) await showNotification(call, c('missed'), { silent: true });
  else await close();
}

/** Resolves to a function that closes the notification. */
async function showNotification({ spaceId, sequence }: Pick<Call, 'spaceId' | 'sequence'>, title: string, manner: NotificationOptions): Promise<() => Promise<void>> {
  const options = { ...manner, tag: tagCall(spaceId), data: { path: spaceId ? pathOfSpace(spaceId, 0, sequence) : '/calls', sequence, shownAt: Date.now() } };
  const registration = await findRegistration();
  if (!registration?.active) {
    const shown = Object.assign(new Notification(title, options), { onclick: () => focus() });
    return async () => shown.close();
  }
  await replaceNotification(registration, title, options);
  return async () => (await registration.getNotifications(options))[0]?.close();
}
