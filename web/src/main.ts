// Starts the page: reads the address, picks the language, draws.

import './ui/style/tokens.css';
import './ui/style/components.css';
import './ui/style/base.css';
import './ui/style/layers.css';
import './ui/style/pages.css';
import './ui/style/meeting.css';
import './ui/style/bar.css';
import './ui/style/encryption.css';
import './ui/style/consent.css';
import './ui/style/keyholders.css';
import './ui/style/recordings.css';
import './ui/style/telephone.css';
import './ui/style/watch.css';
import './ui/style/embedded.css';
import './pages/account/account.css';
import { captureProviderResponse } from './lib/account/sso';
import { App } from './pages/meeting/app';
import { Surroundings } from './pages/meeting/embedded';
import type { Entry } from './lib/meeting/entry';
import { testHandle, watchHandle } from './pages/meeting/handle';
import type { TestHandle, WatchHandle } from './pages/meeting/handle';
import { pickLanguage, setLanguage } from './ui/i18n';
import { parseRoute } from './lib/route';
import { preference } from './lib/settings';
import { showTheme } from './ui/theme';
import { h } from './ui/dom';
import { listenToKeys } from './pages/meeting/controls/shortcuts';
import { mount } from './pages/root';
import { mountViewer } from './pages/meeting/broadcast/viewerpage';
import { Watching } from './pages/meeting/broadcast/watching';

declare global {
  interface Window {
    readonly sotto: TestHandle | WatchHandle;
  }
}

if (location.pathname === '/sign-in/callback') captureProviderResponse('/sign-in');
const { options, room, watch, framed } = parseRoute(new URL(location.href));
const language = pickLanguage(options.language ?? preference('language'), navigator.languages);
setLanguage(language);
showTheme(options.theme);

const sound = h('div', { hidden: true });
if (watch) startWatch();
else if (framed) startFramed();
else startMeeting();
document.body.append(sound); // after the first render, which would reuse the element

function startMeeting(entry?: Entry): App {
  const app = new App(options, language, sound, entry);
  Object.defineProperty(window, 'sotto', { value: testHandle(app) });
  mount(app, document.body);
  listenToKeys(app);
  addEventListener('popstate', () => void app.open());
  addEventListener('online', () => app.networkChanged());
  addEventListener('pagehide', () => app.room.leave());
  // What the browser holds back until the person touches the page.
  addEventListener('pointerdown', () => app.state.soundBlocked && app.soundOn(), { capture: true });
  addEventListener('keydown', () => app.state.soundBlocked && app.soundOn(), { capture: true });
  navigator.mediaDevices?.addEventListener('devicechange', () => void app.devicesChanged());
  void app.open();
  return app;
}

function startFramed(): void {
  if (parent === window) return location.replace(`/m/${room}`);
  document.documentElement.classList.add('embedded');
  const around = new Surroundings();
  around.follow(startMeeting(around.entry()));
}

function startWatch(): void {
  const app = new Watching(room, language, sound);
  Object.defineProperty(window, 'sotto', { value: watchHandle(app) });
  mountViewer(app, document.body);
  addEventListener('hashchange', () => void app.start());
  addEventListener('online', () => app.networkChanged());
  addEventListener('pagehide', () => app.leave());
  addEventListener('pointerdown', () => app.state.blocked && app.soundOn(), { capture: true });
  void app.start();
}

addEventListener('pageshow', (e) => e.persisted && location.reload()); // the seat was given up when it was hidden
