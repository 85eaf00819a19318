// The keys of the meeting, and those of the broadcast: single letters, only
// while nobody is typing, and not at all for whom they get in the way (those who
// speak to their machine, or hit keys by mistake).

import type { App } from '../app';
import { preference } from '../../../lib/settings';
import type { Watching } from '../watching';
import { toggleFull, watchKeys } from './watch';

export const keys = {
  mic: 'm', talk: ' ', camera: 'v', share: 's', hand: 'h', chat: 'c', people: 'p', copy: 'l', settings: ',',
} as const;

export function listenToKeys(app: App): void {
  const actions: Record<string, () => void> = {
    [keys.mic]: () => app.toggle('microphone'),
    [keys.camera]: () => app.toggle('camera'),
    [keys.share]: () => app.toggle('screen'),
    [keys.hand]: () => app.toggleHand(),
    [keys.chat]: () => app.panel('chat'),
    [keys.people]: () => app.panel('people'),
    [keys.copy]: () => void app.meetings.copyLink(),
    [keys.settings]: () => app.dialog('settings'),
    '?': () => app.dialog('settings'),
  };
  let talking = false;
  let held = false; // for longer than one presses a button
  const silent = () => {
    if (talking) void app.set('microphone', false);
    talking = false;
  };
  addEventListener('keydown', (e) => {
    const { screen, dialog, panel } = app.state;
    if (screen !== 'meeting' || dialog || e.ctrlKey || e.metaKey || e.altKey || e.isComposing) return;
    if (e.key === 'Escape' && panel && !e.repeat) {
      if (app.state.confirming) app.confirm('');
      else app.panel(panel);
      return;
    }
    const at = e.target instanceof Element ? e.target : document.body;
    if (at.closest('input, textarea, select, [contenteditable]') || preference('keys') === 'off') return;
    if (e.key === keys.talk) {
      const { on } = app.state.own.microphone;
      const button = at.closest<HTMLElement>('button, a, summary');
      if (button && !talking && (on || button.dataset['action'] !== 'microphone')) return; // which it presses
      e.preventDefault();
      held = !button || e.repeat;
      if (e.repeat || on) return;
      talking = true;
      void app.set('microphone', true);
      return;
    }
    const action = actions[e.key.toLowerCase()];
    if (!action || e.repeat) return;
    e.preventDefault(); // or the letter lands in the field that the key opens
    action();
  });
  // Whoever looks elsewhere with the key held down would go on talking.
  addEventListener('keyup', (e) => {
    if (e.key !== keys.talk || !talking) return;
    e.preventDefault(); // or Firefox presses the button after all
    if (held) silent();
    talking = false; // a short touch has pressed the button of the microphone, which stays on
  });
  addEventListener('blur', silent);
}

export function listenToWatchKeys(app: Watching): void {
  const actions: Record<string, () => void> = { [watchKeys.sound]: () => app.toggleSound(), [watchKeys.expand]: toggleFull };
  addEventListener('keydown', (e) => {
    if (e.ctrlKey || e.metaKey || e.altKey || e.repeat) return;
    const { blocked } = app.state;
    if (blocked) app.soundOn(); // any key will do
    if (e.target instanceof Element && e.target.closest('select')) return;
    const key = e.key.toLowerCase();
    const action = actions[key];
    if (!action) return;
    e.preventDefault();
    if (key !== watchKeys.sound || !blocked) action(); // it has just done what was wanted
  });
}
