// The form that schedules or edits a meeting of a space.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Failure, failureOf } from '../../../lib/api';
import { calendarService } from '../../../lib/messaging/calendar';
import type { Agenda } from '../../../lib/messaging/calendar';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { TextArea } from '../../../ui/components/extrafields';
import { TextField } from '../../../ui/components/fields';
import { Form, useForm } from '../../../ui/components/form';
import { findProblem } from '../../../ui/i18n';
import { t as calendarText } from '../../../ui/text/calendar';
import { t } from '../../../ui/text/start';
import { TranslatedError } from '../../../ui/translatederror';
import { RecurrenceFields, TimeFields, specificErrors } from '../../meeting/schedule/scheduleform';
import { suggestTiming, validateTiming } from '../../meeting/schedule/timing';
import type { Timing, TimingError } from '../../meeting/schedule/timing';
import { useMessaging } from '../context';
import { createMeeting, editMeeting } from './actions';
import type { MeetingTimes } from './actions';

const maxAgendaLength = 4000;

export interface EditedMeeting extends Agenda { readonly room: string; readonly times: MeetingTimes }

function listInitialValues(edited?: EditedMeeting): Agenda & Timing & { minutes: string; timeZone: string } {
  if (!edited) return { ...suggestTiming(), title: '', agenda: '', minutes: '60', timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone };
  const { title, agenda, times: { start, minutes, timeZone, repeat, repeatUntil } } = edited;
  return { title, agenda, timeZone, day: start.slice(0, 10), time: start.slice(11), minutes: String(minutes), repeat: repeat ?? '', until: repeatUntil ?? '' };
}

function explainRefusal(e: unknown): never {
  const problem = findProblem(e);
  throw specificErrors[failureOf(e).code] ? new Failure(specificErrors[problem] ?? problem) : e;
}

export function MeetingForm({ space, edited, onClose }: { space: Space; edited?: EditedMeeting; onClose: () => void }): VNode {
  const { app, client } = useMessaging();
  const form = useForm(listInitialValues(edited));
  const [invalid, setInvalid] = useState<TimingError | null>(null);
  useLayoutEffect(() => document.getElementById('plan-title')?.focus(), []);
  const saveMeeting = async (): Promise<void> => {
    const { day, time, timeZone, minutes, repeat, until } = form.values;
    const error = validateTiming(form.values, true, edited !== undefined);
    setInvalid(error);
    if (error) throw new TranslatedError(t(error.message));
    const times = { start: `${day}T${time}`, timeZone, minutes: Number(minutes), ...(repeat && { repeat, repeatUntil: until }) };
    await (edited ? editMeeting(client, space, edited.room, form.values, times) : createMeeting(client, space, form.values, times)).catch(explainRefusal);
    app.meetings.refresh();
    onClose();
  };
  return (
    <Form validate onSubmit={saveMeeting} submitLabel={t(edited ? 'account.save' : 'plan.do')} submit={{ action: 'plan' }} buttons={<Button action="cancel" onClick={onClose}>{t('control.cancel')}</Button>}>
      <TextField id="plan-title" label={t('plan.title')} maxLength={100} required {...form.bind('title')} />
      <TimeFields values={form.values} invalid={invalid} onChange={form.set} />
      <RecurrenceFields timing={form.values} invalid={invalid?.field === 'until'} onChange={form.set} />
      <TextArea id="plan-agenda" label={calendarText('meetings.agenda')} maxLength={maxAgendaLength} {...form.bind('agenda')} />
      <p class="help">{calendarText(space.access.current?.services.includes(calendarService) ? 'meetings.help.connector' : 'meetings.help')}</p>
    </Form>
  );
}
