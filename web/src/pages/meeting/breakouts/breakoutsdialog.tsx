// Lets a host open, visit and close breakout rooms.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { evenly, isPerson } from '../../../lib/meeting/state';
import { Button } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { NumberField, SelectField } from '../../../ui/components/fields';
import { Form, useForm } from '../../../ui/components/form';
import { span } from '../../../ui/i18n';
import { t } from '../../../ui/text/dialogs';
import type { App } from '../app';
import type { ViewProps } from '../viewprops';

const maxRooms = 50;
const maxAssignedPerRoom = 64;
const defaultRoomSize = 4;
const minuteChoices = [5, 10, 15, 20, 30, 0]; // 0: until a host closes the rooms
const warningSeconds = 60;

export function BreakoutsDialog({ app, state }: ViewProps): VNode {
  return (
    <Dialog name="breakouts" title={t('breakout.title')} onClose={() => app.dialog('')}>
      {state.breakouts.rooms.length > 0 ? <OpenRooms app={app} state={state} /> : <PlanForm app={app} state={state} />}
    </Dialog>
  );
}

function PlanForm({ app, state }: ViewProps): VNode {
  const people = state.people.filter(isPerson);
  const { bind, values } = useForm({ count: Math.min(maxRooms, Math.max(2, Math.ceil(people.length / defaultRoomSize))), minutes: '10' });
  const openRooms = (): Promise<void> => {
    const others = people.map((p) => p.id).filter((id) => id !== state.me);
    const count = Math.min(maxRooms, Math.max(1, Math.ceil(others.length / maxAssignedPerRoom), Math.floor(values.count || 1)));
    const plans = evenly(others, count).map((participants, i) => ({ name: t('breakout.name', { number: i + 1 }), participants }));
    return app.openBreakouts(plans, Number(values.minutes));
  };
  return (
    <Form onSubmit={openRooms} submitLabel={t('breakout.start')} submit={{ action: 'open-breakouts' }}>
      <p class="help">{t('breakout.help')}</p>
      <div class="device-row">
        <NumberField id="breakout-count" min={1} max={maxRooms} label={t('breakout.count')} {...bind('count')} />
        <SelectField
          id="breakout-minutes" icon="clock" label={t('breakout.length')} {...bind('minutes')}
          options={minuteChoices.map((minutes) => [String(minutes), minutes ? span(minutes) : t('breakout.forever')])}
        />
      </div>
    </Form>
  );
}

function OpenRooms({ app, state }: ViewProps): VNode {
  return (
    <div class="stack">
      <ul class="breakouts">
        {state.breakouts.rooms.map(({ id, name, members }) => (
          <li key={id} data-room={id}>
            <div class="person-words">
              <bdi class="person-name">{name}</bdi>
              <span class="person-notes">{members.length > 0 ? members.map((m) => m.name).join(', ') : t('breakout.empty')}</span>
            </div>
            {state.breakout !== id && <Button small action="go-there" onClick={() => void app.move(id)}>{t('breakout.join')}</Button>}
          </li>
        ))}
      </ul>
      <AnnouncementForm app={app} />
      <div class="row">
        <Button action="end-soon" onClick={() => void app.closeBreakouts(warningSeconds)}>{t('breakout.end.soon')}</Button>
        <Button variant="danger" action="end-now" onClick={() => void app.closeBreakouts()}>{t('breakout.end')}</Button>
      </div>
    </div>
  );
}

function AnnouncementForm({ app }: { app: App }): VNode {
  const [text, setText] = useState('');
  const submit = (e: Event): void => {
    e.preventDefault();
    if (text.trim()) void app.announce(text);
    setText('');
  };
  const label = t('breakout.announce');
  return (
    <form class="join-row" onSubmit={submit}>
      <input class="input" aria-label={label} placeholder={label} autocomplete="off" value={text} onInput={(e) => setText(e.currentTarget.value)} />
      <Button type="submit">{t('chat.send')}</Button>
    </form>
  );
}
