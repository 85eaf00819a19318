// What can be done with a participant: the menu of a tile and of a line of the roster.

import type { App } from '../app';
import { t } from '../../../ui/i18n';
import type { Key } from '../../../ui/i18n';
import { isPersonRow, participantRows } from '../../../lib/meeting/rows';
import type { State } from '../../../lib/meeting/state';
import type { Icon } from '../../../ui/icons';
import type { Entry } from '../../../ui/menu';

const corners = 4;

/** Everything that the person in front of the page may do with a participant now. */
export function personEntries(app: App, participant: string, kind: 'person' | 'screen' = 'person'): Entry[] {
  const s = app.state;
  const row = participantRows(s).find(({ id }) => id === participant);
  const p = row?.entry;
  if (!p) return row ? [detailsEntry(app)] : [];
  if (p.id === s.me) return selfEntries(app, s);
  if (row.kind === 'recorder') return recorderEntries(app, s);
  if (!isPersonRow(row)) return [detailsEntry(app), ...(s.role === 'host' ? [removeEntry(app, p.id)] : [])];
  const key = kind === 'screen' ? `${p.id}/screen` : p.id;
  const pinned = s.pinned === key;
  const entries: Entry[] = [{ action: 'pin', glyph: 'pin', label: t(pinned ? 'person.unpin' : 'person.pin'), run: () => app.pin(key) }];
  if (s.role !== 'host') return entries;
  const track = (source: string) => p.tracks.find((one) => one.source === source && !one.muted);
  const screen = track('screen');
  const camera = track('camera');
  entries.push(null);
  if (track('microphone') && kind === 'person') entries.push({ action: 'mute', glyph: 'micOff', label: t('person.mute'), run: () => void app.muteOther(p.id) });
  if (camera && kind === 'person') entries.push({ action: 'stop-camera', glyph: 'cameraOff', label: t('person.camera'), run: () => void app.muteOther(p.id, camera.id) });
  if (screen) entries.push({ action: 'stop-screen', glyph: 'screen', label: t('person.screen'), run: () => void app.muteOther(p.id, screen.id) });
  const host = (action: Parameters<App['moderate']>[0], glyph: Icon, label: Key): Entry => ({ action, glyph, label: t(label), run: () => void app.moderate(action, p.id) });
  if (p.hand) entries.push(host('lower-hand', 'hand', 'person.hand'));
  entries.push(p.spotlight ? host('unspotlight', 'star', 'person.unspotlight') : host('spotlight', 'star', 'person.spotlight'));
  if (!p.telephone) {
    entries.push(p.quiet ? host('unquiet', 'chat', 'person.unquiet') : host('quiet', 'chat', 'person.quiet'));
    entries.push(p.role === 'host' ? host('make-participant', 'crown', 'person.noHost') : host('make-host', 'crown', 'person.host'));
  }
  entries.push(null, removeEntry(app, p.id));
  return entries;
}

const detailsEntry = (app: App): Entry => ({ action: 'connector-details', glyph: 'lockConnector', label: t('e2ee.details'), run: () => app.dialog('encryption') });
const removeEntry = (app: App, id: string): Entry => ({ action: 'remove', glyph: 'remove', danger: true, label: t('person.remove'), run: () => app.askToRemove(id) });

function recorderEntries(app: App, { role }: State): Entry[] {
  const entries = [detailsEntry(app)];
  if (role === 'host') entries.push({ action: 'stop-recording', glyph: 'record', label: t('control.record.stop'), run: () => void app.record(false) });
  return entries;
}

/** How the own picture is shown. */
export function selfEntries(app: App, { look }: State): Entry[] {
  const choice = (self: State['look']['self'], glyph: 'auto' | 'tiles' | 'aside' | 'hide', label: ReturnType<typeof t>): Entry =>
    ({ action: `self-${self}`, glyph, label, checked: look.self === self, run: () => app.look({ self }) });
  const entries: Entry[] = [
    { head: t('look.self') },
    choice('auto', 'auto', t('look.auto')), choice('tile', 'tiles', t('look.self.tile')),
    choice('corner', 'aside', t('look.self.corner')), choice('hidden', 'hide', t('look.self.hidden')),
  ];
  if (look.self === 'corner' || look.self === 'auto') {
    entries.push(null, { action: 'next-corner', glyph: 'corner', label: t('look.self.move'), run: () => app.look({ corner: ((look.corner + 1) % corners) as State['look']['corner'] }) });
  }
  return entries;
}

export function layoutEntries(app: App, { look }: State): Entry[] {
  const choice = (layout: State['look']['layout'], glyph: 'auto' | 'tiles' | 'solo' | 'layout', note?: ReturnType<typeof t>): Entry =>
    ({ action: `layout-${layout}`, glyph, label: t(`look.${layout}`), ...(note ? { note } : {}), checked: look.layout === layout, run: () => app.look({ layout }) });
  return [
    { head: t('look.title') },
    choice('auto', 'auto', t('look.auto.note')), choice('tiles', 'tiles'), choice('sidebar', 'layout'), choice('speaker', 'solo'),
  ];
}
