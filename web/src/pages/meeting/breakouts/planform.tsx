// Assigns participants to breakout rooms and opens them.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Failure } from '../../../lib/api';
import { isPerson } from '../../../lib/meeting/state';
import { Button } from '../../../ui/components/button';
import { NumberField } from '../../../ui/components/extrafields';
import { SelectField } from '../../../ui/components/fields';
import { Form, useForm } from '../../../ui/components/form';
import { span } from '../../../ui/i18n';
import { t } from '../../../ui/text/dialogs';
import { formatRoomName } from '../../../ui/text/roomname';
import type { ViewProps } from '../../viewprops';
import { PlacementList } from './placementlist';

const maxRooms = 50;
const maxAssignedPerRoom = 64;
const defaultRoomSize = 4;
const minuteChoices = [5, 10, 15, 20, 30, 0]; // 0: until a host closes the rooms

function shuffleIds(ids: readonly string[]): string[] {
  return ids.map((id) => ({ id, rank: Math.random() })).sort((a, b) => a.rank - b.rank).map(({ id }) => id);
}

export function PlanForm({ app, state }: ViewProps): VNode {
  const others = state.people.filter((p) => isPerson(p) && p.id !== state.me);
  const ids = others.map(({ id }) => id);
  const { bind, values } = useForm({ count: Math.min(maxRooms, Math.max(2, Math.ceil(ids.length / defaultRoomSize))), minutes: '10' });
  const count = Math.min(maxRooms, Math.max(1, Math.floor(values.count || 1)));
  const rooms = Array.from({ length: count }, (_, i) => [String(i + 1), formatRoomName(i + 1)] as const);

  // Participants fill the rooms in this order, which keeps those who leave so that no other placement changes.
  const [order, setOrder] = useState(() => shuffleIds(ids));
  const arrivals = ids.filter((id) => !order.includes(id));
  if (arrivals.length > 0) setOrder([...order, ...arrivals]);
  const [chosen, setChosen] = useState<ReadonlyMap<string, string>>(new Map());
  const placements = others.map(({ id, name }) => {
    const room = chosen.get(id);
    return { id, name, room: room !== undefined && Number(room) <= count ? room : String(order.indexOf(id) % count + 1) };
  });
  const shufflePlacements = (): void => {
    setOrder(shuffleIds(ids));
    setChosen(new Map());
  };
  const openRooms = async (): Promise<void> => {
    const plans = rooms.map(([number, name]) => ({ name, participants: placements.filter(({ room }) => room === number).map(({ id }) => id) }));
    if (plans.some(({ participants }) => participants.length > maxAssignedPerRoom)) throw new Failure('breakout_full');
    await app.requests.openBreakouts(plans, Number(values.minutes));
  };
  return (
    <Form
      onSubmit={openRooms} submitLabel={t('breakout.start')} submit={{ action: 'open-breakouts' }}
      buttons={others.length > 1 && <Button action="shuffle" onClick={shufflePlacements}>{t('breakout.shuffle')}</Button>}
    >
      <p class="help">{t('breakout.help')} {t('breakout.end.help')}</p>
      {state.recording.active && <p class="help warn">{t('breakout.recording')}</p>}
      <div class="device-row">
        <NumberField id="breakout-count" min={1} max={maxRooms} label={t('breakout.count')} {...bind('count')} />
        <SelectField
          id="breakout-minutes" icon="clock" label={t('breakout.length')} {...bind('minutes')}
          options={minuteChoices.map((minutes) => [String(minutes), minutes ? span(minutes) : t('breakout.forever')])}
        />
      </div>
      <PlacementList
        title={t('breakout.assign')} placements={placements} choices={[['', t('breakout.main')], ...rooms]}
        onPlace={(id, room) => setChosen(new Map(chosen).set(id, room))}
      />
    </Form>
  );
}
