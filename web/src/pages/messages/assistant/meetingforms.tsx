// The user's own client starts and schedules meetings, so the user's rights and policies apply.

import type { VNode } from 'preact';
import { useCloseDialog } from '../../../ui/components/dialog';
import { NumberField } from '../../../ui/components/extrafields';
import { TextField } from '../../../ui/components/fields';
import { useForm } from '../../../ui/components/form';
import { t } from '../../../ui/text/assistant';
import { formatLocalTime } from '../../meeting/schedule/accountschedule';
import { findLastDay, parseStart, suggestTiming } from '../../meeting/schedule/timing';
import { getPhone } from '../calls/phone';
import { useMessaging } from '../context';
import { scheduleInSpace } from '../meetings/actions';
import { titleOf } from '../people/names';
import { ProposalForm } from './proposalform';
import type { Origin } from './proposalform';
import type { Proposal } from './request';

export function StartForm({ origin: { space, onDone } }: { origin: Origin }): VNode {
  const { client } = useMessaging();
  const close = useCloseDialog();
  const start = (): void => {
    onDone();
    close();
    void getPhone(client).start(space);
  };
  return <ProposalForm submitLabel={t('start.submit')} onSubmit={start}><p>{t('start.question', { space: titleOf(client, space) })}</p></ProposalForm>;
}

export function ScheduleForm({ origin: { space, onDone }, proposal }: { origin: Origin; proposal: Proposal }): VNode {
  const { client } = useMessaging();
  const close = useCloseDialog();
  const form = useForm({ title: proposal.title || t('schedule.untitled'), start: formatLocalTime(proposal.at ?? parseStart(suggestTiming())), minutes: proposal.minutes ?? 30 });
  const schedule = async (): Promise<void> => {
    const { title, start, minutes } = form.values;
    await scheduleInSpace(client, space, { title, agenda: '', at: Date.parse(start), minutes });
    onDone();
    close();
  };
  return (
    <ProposalForm submitLabel={t('schedule.submit')} onSubmit={schedule}>
      <p>{t('schedule.question', { space: titleOf(client, space) })}</p>
      {proposal.repeats && <p class="help">{t('schedule.once')}</p>}
      <TextField label={t('schedule.title')} required maxLength={100} {...form.bind('title')} />
      <TextField label={t('schedule.start')} help={proposal.at ? undefined : t('schedule.noTime')} type="datetime-local" required
        min={formatLocalTime(Date.now())} max={`${findLastDay()}T00:00`} {...form.bind('start')} />
      <NumberField label={t('schedule.minutes')} required min={5} max={1440} {...form.bind('minutes')} />
    </ProposalForm>
  );
}
