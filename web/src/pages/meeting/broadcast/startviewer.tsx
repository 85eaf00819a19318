// The entry point of a broadcast's page. The player and its security warnings load together, so nothing plays without them.

import { render } from 'preact';
import { language } from '../../../ui/language';
import { watchHandle } from '../../handle';
import { ViewerPage } from './viewerpage';
import { Watching } from './watching';

export function startViewer(room: string, audioContainer: HTMLElement): void {
  const app = new Watching(room, language(), audioContainer);
  Object.defineProperty(window, 'sotto', { value: watchHandle(app) });
  render(<ViewerPage viewer={app} />, document.body);
  document.body.append(audioContainer);
  addEventListener('hashchange', () => void app.start());
  addEventListener('online', () => app.networkChanged());
  addEventListener('pagehide', () => app.leave());
  addEventListener('click', () => app.state.blocked && app.soundOn(), { capture: true });
  void app.start();
}
