// Sets the own status text and do not disturb.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { maxStatusLength } from '../../../lib/messaging/statuses';
import { FormDialog } from '../../../ui/components/dialog';
import { SelectField, TextField } from '../../../ui/components/fields';
import { useForm } from '../../../ui/components/form';
import type { MenuEntry } from '../../../ui/components/menu';
import { language } from '../../../ui/i18n';
import { activityText } from '../../../ui/text/activity';
import { m } from '../../../ui/text/messaging';
import { runAction, useMessaging } from '../context';
import type { Messaging } from '../context';
import { showDialog } from '../dialogs';

const hourMs = 3_600_000;
const maxSilenceMs = 365 * 24 * hourMs;
const morningHour = 9;

type Period = 'off' | 'current' | 'halfHour' | 'hour' | 'twoHours' | 'morning' | 'custom';

function describeEnd(time: number): string {
  return activityText('until', { time: new Date(time).toLocaleString(language(), { month: 'short', day: 'numeric', hour: 'numeric', minute: '2-digit' }) });
}

function findNextMorning(): number {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + (now.getHours() < morningHour ? 0 : 1), morningHour).getTime();
}

/** The entries of the account menu. */
export function listStatusEntries(messaging: Messaging): MenuEntry[] {
  const { statuses } = messaging.client;
  const { text, silencedUntil } = statuses.get();
  const entries: MenuEntry[] = [{ label: activityText('setStatus'), note: text, action: 'set-status', glyph: 'smile', run: () => showDialog(messaging, <StatusDialog />) }];
  const endSilence = (): void => void runAction(messaging, statuses.update({ silencedUntil: 0 }));
  if (silencedUntil) entries.push({ label: activityText('endSilence'), note: describeEnd(silencedUntil), action: 'end-silence', glyph: 'clock', run: endSilence });
  return entries;
}

function StatusDialog(): VNode {
  const { statuses } = useMessaging().client;
  const [{ text, silencedUntil: current }] = useState(() => statuses.get());
  const form = useForm({ text, period: (current ? 'current' : 'off') as Period, end: '' });
  const { period, end } = form.values;
  const morning = findNextMorning();
  const custom = new Date(end).getTime();
  const isInvalid = period === 'custom' && !(custom > Date.now() && custom < Date.now() + maxSilenceMs);
  const options = (['off', 'current', 'halfHour', 'hour', 'twoHours', 'morning', 'custom'] as const).filter((name) => name !== 'current' || current > 0)
    .map((name) => [name, name === 'current' || name === 'morning' ? describeEnd({ current, morning }[name]) : activityText(name)] as const);
  const saveStatus = (): Promise<void> => {
    const now = Date.now();
    const ends = { off: 0, current, halfHour: now + hourMs / 2, hour: now + hourMs, twoHours: now + 2 * hourMs, morning, custom };
    return statuses.update({ text: form.values.text.replace(/\p{Cc}/gu, ' ').trim(), silencedUntil: ends[period] });
  };
  return (
    <FormDialog name="status" title={activityText('setStatus')} submitLabel={m('save')} submit={{ action: 'confirm', disabled: isInvalid }} onSubmit={saveStatus}>
      <TextField id="status-text" label={activityText('statusText')} help={activityText('statusHelp')} maxLength={maxStatusLength} {...form.bind('text')} />
      <SelectField id="status-period" label={activityText('silenced')} help={activityText('silenceHelp')} options={options} {...form.bind('period')} />
      {period === 'custom' && (
        <TextField id="status-end" type="datetime-local" label={activityText('endTime')} error={isInvalid && end ? activityText('badEndTime') : null} {...form.bind('end')} />
      )}
    </FormDialog>
  );
}
