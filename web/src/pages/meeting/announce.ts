// Tells the user of changes in the protection of a meeting, and keeps the meeting's link and the
// browser's storage as strict as the meeting is.

import { t } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { fingerprintOfLink, fragmentOf, withFingerprint } from '../../lib/route';
import type { State } from '../../lib/meeting/state';
import { rememberEncrypted } from '../../lib/e2ee/roommemory';

export interface Announcer {
  notice(text: Text): void;
  dismissNotice(text: Text): void;
  playWarning(): void;
}

/** Returns a function to call with every new state. */
export function encryptionAnnouncer(to: Announcer): (s: State) => void {
  let before: State['encryption'] | null = null;
  return ({ screen, room, linkedRoom, encryption: now }) => {
    const was = before;
    before = screen === 'meeting' ? now : null;
    if (screen !== 'meeting' || was === now) return;
    const pinRose = now.pin !== (was?.pin ?? '');
    if (pinRose || (now.mode === 'encrypted' && was?.mode !== 'encrypted')) for (const name of new Set([room, linkedRoom])) rememberEncrypted(name, now.pin);
    if (pinRose && /^\/(m|embed)\//.test(location.pathname)) { // a floating meeting gets its URL when it returns
      // The fingerprint stays: without it, a guest would trust the identity service that the node names.
      history.replaceState(null, '', withFingerprint(location.pathname + location.search + fragmentOf(now.pin), fingerprintOfLink(location.hash)));
    }
    if (!was) return;
    const joinedWithout = was.mode === 'starting' && now.policy === 'off' && now.log.length === 0;
    const fellBack = now.mode === 'fallback' && was.mode !== 'fallback' && !joinedWithout;
    if (fellBack || now.alarms.some((alarm) => !was.alarms.includes(alarm))) to.playWarning();
    if (now.mode === 'encrypted' && was.mode === 'fallback') to.notice(t('e2ee.notice.returned'));
    if (now.mode !== 'encrypted' && was.mode === 'encrypted') to.dismissNotice(t('e2ee.notice.returned'));
    const changes = now.log.filter((change) => !was.log.includes(change));
    if (changes.some((change) => change.kind === 'restarted')) to.notice(t('e2ee.notice.restarted'));
  };
}
