// The meeting's single-key shortcuts. They are ignored while the user types, and can be turned off
// for speech input (WCAG 2.1.4).

import { preference } from '../../../lib/settings';
import type { App } from '../app';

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
  let held = false; // push-to-talk, as opposed to a press of the microphone button
  const stopTalking = () => {
    if (talking) void app.set('microphone', false);
    talking = false;
  };
  addEventListener('keydown', (e) => {
    const { screen, dialog, panel } = app.state;
    if (screen !== 'meeting' || dialog || e.ctrlKey || e.metaKey || e.altKey || e.isComposing) return;
    if (app.navigation.isFloating || document.querySelector('[data-dialog="hang-up"]')) return;
    if (e.key === 'Escape' && panel && !e.repeat) {
      if (document.querySelector('dialog[open]')) return; // the key closes only the dialog
      if (app.state.confirming) app.confirm('');
      else app.panel(panel);
      return;
    }
    const at = e.target instanceof Element ? e.target : document.body;
    if (at.closest('input, textarea, select, [contenteditable]') || preference('keys') === 'off') return;
    if (e.key === keys.talk) {
      const { on } = app.state.own.microphone;
      const button = at.closest<HTMLElement>('button, a, summary');
      if (button && !talking && (on || button.dataset['action'] !== 'microphone')) return; // the key activates the button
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
  addEventListener('keyup', (e) => {
    if (e.key !== keys.talk || !talking) return;
    e.preventDefault(); // or Firefox presses the button after all
    if (held) stopTalking();
    talking = false; // after a short press on its button, the microphone stays on
  });
  addEventListener('blur', stopTalking); // no keyup follows
}
