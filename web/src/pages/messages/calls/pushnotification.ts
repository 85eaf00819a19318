// Shows the push messages of calls. It runs in the service worker.

import type english from '../../../ui/text/en/push.json';
import { replaceNotification } from '../replacenotification';
import { isRecent, readOutcomes, saveOutcome, type Outcome } from './outcomestore';

export const tagCall = (space: string): string => `call ${space}`;

interface CallPush {
  readonly space: string;
  /** The user's state in the call. */
  readonly state: string;
  readonly data: { readonly path: string; readonly sequence: number };
}

/** The `data` of a call's notification. `shownAt` is in milliseconds since 1970. */
type CallData = CallPush['data'] & { readonly shownAt?: number };

/** Reports whether a notification is of a later call, or is the outcome of the call that would ring. */
function supersedes(shown: Notification, { state, data }: CallPush): boolean {
  const { sequence = 0, shownAt = 0 } = (shown.data ?? {}) as Partial<CallData>;
  if (!isRecent(shownAt)) return false;
  return sequence > data.sequence || (sequence === data.sequence && state === 'ringing' && shown.silent === true);
}

/** Browsers require a notification for every push message, so an answer replaces the ring with a silent one. */
export async function showCallNotification(registration: ServiceWorkerRegistration, push: CallPush, lang: string, texts: typeof english): Promise<void> {
  const { state, data } = push;
  const options = { tag: tagCall(push.space), data: { ...data, shownAt: Date.now() } satisfies CallData, lang };
  const current = await registration.getNotifications({ tag: options.tag });
  const later = current.find((shown) => supersedes(shown, push));
  if (later) {
    const { title, body, silent, requireInteraction } = later;
    return replaceNotification(registration, title, { ...options, data: later.data, body, silent, requireInteraction });
  }
  const showOutcome = (outcome: Outcome): Promise<void> => {
    const title = outcome.state === 'missed' ? texts.callMissed : outcome.state === 'declined' ? texts.callDeclined : texts.callAnswered;
    return replaceNotification(registration, title, { ...options, data: outcome.data, silent: true });
  };
  if (state !== 'ringing') {
    const outcome = { ...push, data: options.data };
    await showOutcome(outcome);
    return saveOutcome(outcome);
  }
  const dismissed = (await readOutcomes()).find((outcome) => outcome.space === push.space && outcome.data.sequence >= data.sequence);
  if (dismissed) return showOutcome(dismissed);
  // An open page may have announced the call, with the caller's name. A silent notification is
  // the outcome of an earlier call.
  const announced = current.find((shown) => !shown.silent && (shown.data as CallData | null)?.sequence === data.sequence);
  const ringing = { ...options, requireInteraction: true, renotify: !announced, vibrate: [600, 300, 600, 300, 600] };
  await replaceNotification(registration, announced?.title ?? texts.call, ringing);
}
