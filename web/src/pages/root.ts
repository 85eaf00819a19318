// The page as a whole: the screen that the state names, the settings above it,
// the notices above both. A change of language draws everything anew.

import { accountView } from './account/pages';
import type { App } from './meeting/app';
import { language } from '../ui/i18n';
import type { State } from '../lib/meeting/state';
import { breakoutsView } from './meeting/views/breakouts';
import { consentDialog } from './meeting/views/consent';
import { h } from '../ui/dom';
import { encryptionDialog } from './meeting/views/encryptiondialog';
import { leaveDialog } from './meeting/views/leave';
import { meetingView } from './meeting/views/meeting';
import { messagesView } from './meeting/views/messages';
import { networkView } from './meeting/views/network';
import { overView } from './meeting/views/over';
import { previewView } from './meeting/views/preview';
import { recordingsView } from './meeting/views/recordings';
import { scheduleView } from './meeting/views/schedule';
import { settingsView } from './meeting/views/settings';
import { startView } from './meeting/views/start';
import { streamView } from './meeting/views/stream';
import { phoneDialog } from './meeting/views/telephone';
import { drawIsolated } from '../ui/view';
import type { View } from '../ui/view';

const screens: Record<State['screen'], (app: App) => View> = {
  start: startView, preview: previewView, meeting: meetingView, over: overView, account: accountView, messages: messagesView,
};

export function mount(app: App, body: HTMLElement): void {
  const notices = h('div', { class: 'notices', role: 'status', live: 'polite' });
  let drawn = '';
  let screen: View | null = null;
  let dialogs: View[] = [];

  const update = (s: State) => {
    const now = `${s.screen} ${s.language} ${s.screen === 'over' ? s.over : ''} ${s.screen === 'preview' ? s.room : ''}`;
    if (now !== drawn) {
      drawn = now;
      screen?.close?.();
      screen?.element.remove();
      for (const view of dialogs) {
        view.close?.();
        view.element.remove();
      }
      document.documentElement.lang = language();
      screen = screens[s.screen](app);
      dialogs = [settingsView(app), networkView(app), breakoutsView(app), scheduleView(app), encryptionDialog(app), leaveDialog(app),
        recordingsView(app), streamView(app), phoneDialog(app), consentDialog(app)];
      body.prepend(screen.element, ...dialogs.map((view) => view.element));
    }
    for (const view of [screen, ...dialogs]) drawIsolated(() => view?.update(s));
    drawNotices(notices, s);
  };

  body.append(notices);
  app.store.subscribe(update);
  update(app.state);
}

function drawNotices(holder: HTMLElement, s: State): void {
  const ids = new Set(s.notices.map((n) => String(n.id)));
  for (const child of [...holder.children] as HTMLElement[]) if (!ids.has(child.dataset['id'] ?? '')) child.remove();
  const known = new Set(([...holder.children] as HTMLElement[]).map((child) => child.dataset['id']));
  for (const n of s.notices) {
    if (!known.has(String(n.id))) holder.append(h('div', { class: `notice ${n.tone}`, data: { id: String(n.id) } }, n.text));
  }
}
