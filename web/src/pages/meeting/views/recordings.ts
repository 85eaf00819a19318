// The button that opens the list of recordings outside a meeting, and the view that loads the list.

import type { App } from '../app';
import { t } from '../../../ui/i18n';
import { listEntries, listRecordings } from '../recordings';
import { allHostTokens } from '../../../lib/hosttokens';
import { h } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { View } from '../../../ui/view';

/** The start page lists the recordings of all rooms. */
const roomInView = ({ state }: App): string => (state.screen === 'start' ? '' : state.room);

/** A button that appears once the server has listed a recording. */
export function recordingsButton(app: App): View {
  const button = h('button', { class: 'button', type: 'button', hidden: true, data: { action: 'recordings' }, on: { click: () => app.dialog('recordings') } },
    icon('record'), h('span', {}, t('recordings.title')));
  let asked = ''; // the user, and the number of host tokens, which grows when an account's scheduled meetings arrive
  const update = () => {
    const { user } = app.account.state;
    const question = `${user?.id} ${allHostTokens().length}`;
    if (asked === question) return;
    asked = question;
    button.hidden = true;
    const show = ({ length }: readonly unknown[]) => { if (asked === question && length > 0) button.hidden = false; };
    listRecordings(roomInView(app), user !== null).then(({ recordings }) => show(recordings), () => undefined);
    listEntries(roomInView(app), 1, user !== null).then(({ entries }) => show(entries), () => undefined);
  };
  const unsubscribe = app.account.store.subscribe(() => (button.isConnected ? update() : unsubscribe()));
  return { element: button, update };
}

/** Loads the code of the list and the player when the dialog first opens. */
export function recordingsView(app: App): View {
  const element = h('div', { class: 'recordings-holder' });
  let list: View | null = null;
  let loading = false;
  const load = async () => {
    loading = true;
    try {
      const { recordingListView } = await import('./recordinglist');
      if (!element.isConnected) return;
      list = recordingListView(app, () => roomInView(app));
      element.append(list.element);
      list.update(app.state);
    } catch {
      app.dialog('');
      app.problem('network');
    }
    loading = false;
  };
  return {
    element,
    close: () => list?.close?.(),
    update(s) {
      if (list) list.update(s);
      else if (s.dialog === 'recordings' && !loading) void load();
    },
  };
}
