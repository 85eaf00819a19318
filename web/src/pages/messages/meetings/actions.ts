// Schedules, edits and cancels the meetings of a space. Each change is also a message, which notifies the
// members and is subject to search, retention and compliance.

import { random } from '../../../lib/account/device';
import { call, cancelScheduled, scheduleMeeting } from '../../../lib/api';
import type { Plan } from '../../../lib/meeting/plan';
import { saveAgenda } from '../../../lib/messaging/calendar';
import type { Agenda, TitledMeeting } from '../../../lib/messaging/calendar';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { hasCode, retry } from '../../../lib/messaging/transport';
import { closeRoom, replaceLink } from '../../../lib/ownedrooms';
import { linkOf } from '../../../lib/route';
import { refreshShareOrigin } from '../../../lib/sharing';
import type { ScheduleRequest, ScheduleSettings, ScheduledMeeting } from '../../../lib/wire';
import { describeSeries, period, zone } from '../../../ui/i18n';
import { t } from '../../../ui/text/calendar';
import { roomsText } from '../../../ui/text/rooms';
import { TranslatedError } from '../../../ui/translatederror';
import { acceptMeeting, cleanTitle, formatLocalTime } from '../../meeting/schedule/accountschedule';
import { isReadOnly } from '../permissions';
import { guardUnload } from '../unloadguard';

export type MeetingTimes = Omit<ScheduleRequest, 'title'>;

const formatSettingsPath = (room: string): string => `/api/v1/meetings/${room}/schedule/settings`;

export const fetchSettings = (room: string): Promise<ScheduleSettings> => call('GET', formatSettingsPath(room));

export function toPlan({ room, title, next, last, minutes, repeat, timeZone }: TitledMeeting): Plan {
  return { room, title: title || t('meeting.placeholder'), code: '', stored: true, at: Date.parse(next), minutes, ...(repeat && { series: { repeat, lastAt: Date.parse(last), timeZone } }) };
}

function postMessage(space: Space, heading: string, plan: Plan, ...lines: string[]): Promise<Message> {
  const text = [heading, `${period(plan)} (${zone(plan.at)})`, plan.series && describeSeries(plan.series), ...lines].filter(Boolean).join('\n');
  const entry = { id: random(), space: space.id, thread: 0, content: { text }, error: '' };
  return retry(() => space.submit(entry));
}

async function announceMeeting(client: MessagingClient, space: Space, change: 'scheduled' | 'changed', plan: Plan, content: Agenda): Promise<void> {
  const title = cleanTitle(content.title) || plan.title;
  const agenda = content.agenda.trim();
  await refreshShareOrigin();
  const message = await postMessage(space, t(`announce.${change}`, { title }), plan, linkOf(plan.room), agenda);
  await saveAgenda(client.services, space, plan.room, message.sequence, { title, agenda }).catch(async (e: unknown) => {
    await space.delete(message).catch(() => undefined); // the first error explains both
    throw hasCode(e, 'conflict') ? new TranslatedError(t('announce.deleted')) : e;
  });
}

/** The appliance gets a placeholder for the title. A meeting that cannot be announced is canceled. */
export async function createMeeting(client: MessagingClient, space: Space, content: Agenda, times: MeetingTimes): Promise<{ room: string; link: string }> {
  const plan = acceptMeeting(await scheduleMeeting({ ...times, title: t('meeting.placeholder') }));
  await guardUnload(announceMeeting(client, space, 'scheduled', plan, content)).catch(async (e: unknown) => {
    await cancelScheduled(plan.room).catch(() => undefined); // it then stays on the home page
    throw e;
  });
  return { room: plan.room, link: linkOf(plan.room) };
}

/** Schedules a single meeting. `at` is in Unix milliseconds. */
export function scheduleInSpace(client: MessagingClient, space: Space, { at, minutes, ...content }: Agenda & { at: number; minutes: number }): Promise<{ room: string; link: string }> {
  return createMeeting(client, space, content, { start: formatLocalTime(at), timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone, minutes });
}

/** An edit that cannot be announced is undone. */
export async function editMeeting(client: MessagingClient, space: Space, room: string, content: Agenda, times: MeetingTimes): Promise<void> {
  const { meeting, invitees } = await fetchSettings(room);
  const edited = await call<ScheduledMeeting>('PUT', formatSettingsPath(room), { meeting: { ...times, title: meeting.title }, invitees });
  await guardUnload(announceMeeting(client, space, 'changed', acceptMeeting(edited), content)).catch(async (e: unknown) => {
    await retry(() => call<ScheduledMeeting>('PUT', formatSettingsPath(room), { meeting, invitees })).then(acceptMeeting, () => {
      throw new TranslatedError(t('announce.failed'));
    });
    throw e;
  });
}

/** The encrypted title is bound to the room, so the meeting is announced again. */
export async function replaceMeetingLink(client: MessagingClient, space: Space, meeting: TitledMeeting): Promise<void> {
  const { room } = await replaceLink(meeting.room);
  await guardUnload(announceMeeting(client, space, 'changed', toPlan({ ...meeting, room }), meeting)).catch(() => {
    throw new TranslatedError(roomsText('replace.unannounced'));
  });
}

export async function cancelMeeting(space: Space, plan: Plan): Promise<void> {
  await closeRoom(plan.room);
  if (!isReadOnly(space)) await guardUnload(postMessage(space, t('announce.canceled', { title: plan.title }), plan));
}
