// Edits and cancels a meeting that was scheduled without an account. This browser stores its title and time,
// and the server only its room and its code.

import { Failure, call, failureOf, roomCode } from '../../../lib/api';
import { hostToken } from '../../../lib/hosttokens';
import type { Plan } from '../../../lib/meeting/plan';
import { rememberPlan } from '../../../lib/settings';
import { language } from '../../../ui/i18n';
import { t } from '../../../ui/text/schedule';
import { TranslatedError } from '../../../ui/translatederror';
import { cleanTitle, formatLocalTime } from './accountschedule';
import type { MeetingSettings } from './settings';
import { parseStart } from './timing';

export function describePlan({ title, at, minutes }: Plan): MeetingSettings {
  const start = formatLocalTime(at);
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  return { title, timeZone, day: start.slice(0, 10), time: start.slice(11), minutes: String(minutes), repeat: '', until: '', invitees: [] };
}

export async function savePlan(plan: Plan, settings: MeetingSettings): Promise<Plan> {
  const [at, minutes] = [parseStart(settings), Number(settings.minutes)];
  const until = at + minutes * 60_000;
  const hostUntil = plan.hostUntil ?? plan.at + plan.minutes * 60_000;
  if (until <= Date.now()) throw new Failure('meeting_in_past');
  if (until > hostUntil) throw new TranslatedError(t('edit.tooLate', { day: new Date(hostUntil).toLocaleString(language(), { dateStyle: 'long', timeStyle: 'short' }) }));
  const saved = { ...plan, title: cleanTitle(settings.title) || plan.title, at, minutes, hostUntil, code: await roomCode(plan.room, until) };
  rememberPlan(saved);
  return saved;
}

/** Closes the meeting's room. A room that is closed already is no error. */
export async function cancelPlan({ room }: Plan): Promise<void> {
  await call('DELETE', `/api/v1/meetings/${encodeURIComponent(room)}/schedule`, { hostToken: hostToken(room) ?? '' }).catch((e: unknown) => {
    const { code } = failureOf(e);
    if (code === 'room_closed') return;
    throw ['unauthorized', 'token_expired', 'forbidden', 'not_found'].includes(code) ? new TranslatedError(t('browser.cancel.refused')) : e;
  });
}
