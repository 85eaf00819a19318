// Compares the verified key holders of a space's meeting with the members that the KMS lists.

import type { MessagingClient } from '../../../lib/messaging/client';
import { trace } from '../../../lib/trace';
import { unlistedAccounts } from '../../meeting/participants/membership';
import type { Shell } from '../shell';
import type { Phone } from './phone';

const checkMs = 1000;
/** The appliance could conceal a change of the members, so the KMS is also asked without one. */
const recheckMs = 30_000;

/** Keeps `unlistedAccounts` current until the signal aborts. */
export function checkMeetingMembers(app: Shell, client: MessagingClient, phone: Phone, signal: AbortSignal): void {
  let last = { question: '', at: 0 };
  const check = (): void => {
    const { screen, door, encryption } = app.state;
    const id = phone.attendance?.isInMeeting ? phone.attendance.call.spaceId : door.space;
    const space = screen === 'meeting' && id && !signal.aborted ? client.getSpace(id) : undefined;
    if (!space) {
      if (last.question) unlistedAccounts.set(null);
      last = { question: '', at: 0 };
      return;
    }
    const accounts = [...new Set(encryption.members.flatMap(({ identity }) => (identity?.state === 'verified' && identity.account) || []))];
    const asked = { question: [id, space.info.members, ...accounts].join(' '), at: Date.now() };
    if (asked.question === last.question && asked.at - last.at < recheckMs) return;
    last = asked;
    space.members.selectUnlisted(accounts).then(
      (unlisted) => last === asked && unlistedAccounts.set(unlisted),
      (e: unknown) => trace('members not checked', String(e)),
    );
  };
  const timer = setInterval(check, checkMs);
  signal.addEventListener('abort', () => {
    clearInterval(timer);
    check();
  });
}
