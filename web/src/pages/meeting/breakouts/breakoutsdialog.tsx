// Lets a host open, visit and close breakout rooms, and move participants between them.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isPerson } from '../../../lib/meeting/state';
import { Button } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorNotice } from '../../../ui/components/feedback';
import type { Options } from '../../../ui/components/fields';
import { useAction } from '../../../ui/components/query';
import { t } from '../../../ui/text/dialogs';
import { translateRoomName } from '../../../ui/text/roomname';
import type { App } from '../../app';
import type { ViewProps } from '../../viewprops';
import { PlacementList } from './placementlist';
import type { Placement } from './placementlist';
import { PlanForm } from './planform';

const warningSeconds = 60;

export function BreakoutsDialog({ app, state }: ViewProps): VNode {
  return (
    <Dialog name="breakouts" title={t('breakout.title')} onClose={() => app.dialog('')}>
      {state.breakouts.rooms.length > 0 ? <OpenRooms app={app} state={state} /> : <PlanForm app={app} state={state} />}
    </Dialog>
  );
}

function OpenRooms({ app, state }: ViewProps): VNode {
  const rooms = state.breakouts.rooms.map((room) => ({ ...room, name: translateRoomName(room.name) }));
  const choices: Options<string> = [['', t('breakout.main')], ...rooms.map(({ id, name }) => [id, name] as const)];
  const placements = new Map<string, Placement>(state.people.filter(isPerson).map(({ id, name }) => [id, { id, name, room: state.breakout }]));
  for (const room of [{ id: '', members: state.breakouts.main ?? [] }, ...rooms]) for (const { participant: id, name } of room.members) placements.set(id, { id, name, room: room.id });
  placements.delete(state.me);
  const closeRooms = (): void => {
    app.dialog('');
    void app.requests.closeBreakouts();
  };
  return (
    <div class="stack">
      <ul class="breakouts">
        {rooms.map(({ id, name, members }) => (
          <li key={id} data-room={id}>
            <div class="person-words">
              <bdi class="person-name">{name}</bdi>
              <span class="person-notes">{members.length > 0 ? members.map((m) => m.name).join(', ') : t('breakout.empty')}</span>
            </div>
            {state.breakout === id
              ? <Button small action="go-back" onClick={() => void app.requests.move('')}>{t('breakout.back')}</Button>
              : <Button small action="go-there" onClick={() => void app.requests.move(id)}>{t('breakout.join')}</Button>}
          </li>
        ))}
      </ul>
      <PlacementList title={t('breakout.move')} placements={[...placements.values()]} choices={choices} onPlace={(id, room) => app.requests.move(room, id)} />
      <AnnouncementForm app={app} />
      <div class="row">
        <Button action="end-soon" onClick={() => void app.requests.closeBreakouts(warningSeconds)}>{t('breakout.end.soon')}</Button>
        <Button variant="danger" action="end-now" onClick={closeRooms}>{t('breakout.end')}</Button>
      </div>
      <p class="help">{t('breakout.end.help')}</p>
    </div>
  );
}

function AnnouncementForm({ app }: { app: App }): VNode {
  const [text, setText] = useState('');
  const action = useAction();
  const submit = (e: Event): void => {
    e.preventDefault();
    if (!text.trim()) return;
    void action.run(async () => {
      await app.room.chat(text.trim(), true);
      setText((latest) => (latest === text ? '' : latest));
    });
  };
  const label = t('breakout.announce');
  return (
    <>
      <form class="join-row" onSubmit={submit}>
        <input class="input" aria-label={label} placeholder={label} autocomplete="off" value={text} onInput={(e) => setText(e.currentTarget.value)} />
        <Button type="submit">{t('chat.send')}</Button>
      </form>
      <ErrorNotice error={action.error} />
    </>
  );
}
