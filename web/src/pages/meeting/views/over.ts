// The page after a meeting, whichever way it ended.

import { corner } from '../../account/corner';
import type { App } from '../app';
import { errorText, t } from '../../../ui/i18n';
import type { Key } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import { h } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { Icon } from '../../../ui/icons';
import { pageHead } from '../../../ui/parts';
import { recordingsButton } from './recordings';
import type { View } from '../../../ui/view';

const looks: Record<State['over'], { glyph: Icon; again: Key | '' }> = {
  left: { glyph: 'leave', again: 'over.rejoin' },
  removed: { glyph: 'remove', again: '' },
  ended: { glyph: 'check', again: '' },
  replaced: { glyph: 'screen', again: 'over.rejoin' },
  failed: { glyph: 'warning', again: 'over.retry' },
};

const causes = ['account-ended', 'device-wiped', 'signed-out'] as const;

export function overView(app: App): View {
  const { over, problem, room } = app.state;
  const needsApplication = over === 'failed' && problem === 'application_only';
  const { glyph, again } = needsApplication ? { glyph: 'lock', again: '' } as const : looks[over];
  const text = over === 'failed' ? errorText(problem) : null;
  const cause = over === 'removed' && problem !== '' && (causes.find((known) => known === problem) ?? 'revoked');
  const recordings = recordingsButton(app);
  const element = h('div', { class: 'page over' },
    pageHead(app, corner(app)),
    h('main', { class: 'over-body' },
      h('div', { class: `over-mark ${over}` }, icon(glyph)),
      h('h1', {}, t(needsApplication ? 'application.only.title' : cause ? 'access.ended.title' : `over.${over}.title` as Key)),
      text ? h('p', {}, text.message, h('br'), text.hint) : h('p', {}, t(cause ? `access.ended.${cause}` : `over.${over}.text` as Key)),
      h('div', { class: 'row center' },
        again !== '' && h('button', { class: 'button primary', type: 'button', data: { action: 'again' }, on: { click: () => void app.preview(room) } }, t(again)),
        recordings.element,
        h('button', { class: 'button', type: 'button', data: { action: 'home' }, on: { click: () => app.goHome() } }, t('over.home')))));
  return { element, update: (s) => recordings.update(s) };
}
