// Loads and saves the parts of a scheduled meeting that its organizer can edit.

import type { Account } from '../../../lib/account/account';
import type { DirectoryEntry } from '../../../lib/account/identity';
import { call, failureOf } from '../../../lib/api';
import type { Plan } from '../../../lib/meeting/plan';
import type { ScheduleSettings, ScheduledMeeting } from '../../../lib/wire';
import { language } from '../../../ui/i18n';
import { t } from '../../../ui/text/schedule';
import { TranslatedError } from '../../../ui/translatederror';
import { acceptMeeting, cleanTitle } from './accountschedule';
import type { Timing } from './timing';

/** The values of the form. The timing is that of the first occurrence, in `timeZone`. */
export interface MeetingSettings extends Timing { title: string; minutes: string; timeZone: string; invitees: readonly DirectoryEntry[] }

const pathOf = (room: string): string => `/api/v1/meetings/${room}/schedule/settings`;

/** Invitees who are no longer in the directory are omitted. */
export async function loadSettings(account: Account, room: string): Promise<MeetingSettings> {
  const { meeting: { title, start, timeZone, minutes, repeat, repeatUntil }, invitees } = await call<ScheduleSettings>('GET', pathOf(room));
  return {
    title, timeZone, day: start.slice(0, 10), time: start.slice(11), minutes: String(minutes), repeat: repeat ?? '', until: repeatUntil ?? '',
    invitees: invitees.length > 0 ? await account.do.lookUpPeople(invitees) : [],
  };
}

/** Rethrows an error. A refusal by the contact rules has account IDs, which it replaces with names. */
export function explainSeparation(e: unknown, people: readonly DirectoryEntry[]): never {
  const { cause, subject = '' } = failureOf(e);
  const names = people.filter(({ id }) => cause === 'contact-rule' && subject.includes(id)).map(({ name }) => name);
  throw names.length > 0 ? new TranslatedError(t('invitees.separated', { names: new Intl.ListFormat(language()).format(names) })) : e;
}

export async function saveSettings(plan: Plan, { title, day, time, timeZone, minutes, repeat, until, invitees }: MeetingSettings): Promise<Plan> {
  const meeting = { title: cleanTitle(title) || plan.title, start: `${day}T${time}`, timeZone, minutes: Number(minutes), ...(repeat && { repeat, repeatUntil: until }) };
  const settings: ScheduleSettings = { meeting, invitees: invitees.map(({ id }) => id) };
  return acceptMeeting(await call<ScheduledMeeting>('PUT', pathOf(plan.room), settings).catch((e: unknown) => explainSeparation(e, invitees)));
}
