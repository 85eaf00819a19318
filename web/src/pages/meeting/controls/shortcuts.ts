// The meeting's keyboard shortcuts. Text that misses its field must not start a capture, so those
// for the microphone, the camera and the screen need a modifier, and push to talk a held key. The
// single keys are ignored in fields, and can be turned off for speech input (WCAG 2.1.4).

import { preference } from '../../../lib/settings';
import { isComposing } from '../../../ui/keyboard';
import type { App } from '../../app';
import { isBoardOpen } from '../whiteboard/visibility';

/** `Mod` is Command on Apple's systems, where Control edits text, and Control elsewhere. */
export const keys = {
  mic: 'Mod+D', talk: ' ', camera: 'Mod+E', share: 'Mod+Shift+E', hand: 'H', chat: 'C', people: 'P', copy: 'L', settings: ',',
} as const;

const usesCommand = (): boolean => /^(Mac|iP)/.test(navigator.platform);

export const formatShortcut = (shortcut: string): string => shortcut.replace('Mod', usesCommand() ? 'Cmd' : 'Ctrl');

export const formatAriaShortcut = (shortcut: string): string => shortcut.replace('Mod', usesCommand() ? 'Meta' : 'Control');

/** Returns the key in the notation of `keys`, or '' with a modifier that no shortcut has. */
function readShortcut({ key = '', ctrlKey, metaKey, altKey, shiftKey }: KeyboardEvent): string {
  const [mod, other] = usesCommand() ? [metaKey, ctrlKey] : [ctrlKey, metaKey];
  if (other || altKey) return '';
  return `${mod ? 'Mod+' : ''}${mod && shiftKey ? 'Shift+' : ''}${key.length === 1 ? key.toUpperCase() : key}`;
}

export function listenToKeys(app: App): void {
  const actions: Record<string, () => void> = {
    [keys.mic]: () => app.toggle('microphone'),
    [keys.camera]: () => app.toggle('camera'),
    [keys.share]: () => app.toggle('screen'),
    [keys.hand]: () => app.requests.toggleHand(),
    [keys.chat]: () => app.panel('chat'),
    [keys.people]: () => app.panel('people'),
    [keys.copy]: () => void app.meetings.copyLink(),
    [keys.settings]: () => app.dialog('settings'),
    '?': () => app.dialog('settings'),
  };
  let talk: 'idle' | 'pressed' | 'talking' = 'idle';
  const pushToTalk = (e: KeyboardEvent, target: Element): void => {
    const button = target.closest<HTMLElement>('button, a, summary');
    // The key activates other buttons, and users of other whiteboards hold it to pan.
    if ((button && button.dataset['action'] !== 'microphone') || isBoardOpen.get()) return;
    if (!button || e.repeat) e.preventDefault();
    if (app.state.own.microphone.on) return;
    if (!e.repeat) {
      talk = 'pressed';
    } else if (talk === 'pressed') { // only a held key repeats
      talk = 'talking';
      void app.set('microphone', true);
    }
  };
  const stopTalking = () => {
    if (talk === 'talking') void app.set('microphone', false);
    talk = 'idle';
  };
  addEventListener('keydown', (e) => {
    const { screen, dialog, panel } = app.state;
    if (screen !== 'meeting' || dialog || isComposing(e) || app.navigation.isFloating || document.querySelector('dialog[open]')) return;
    const shortcut = readShortcut(e);
    if (shortcut === 'Escape' && panel && !e.repeat) {
      if (app.state.confirming) app.requests.confirm('');
      else app.panel(panel);
      return;
    }
    const target = e.target instanceof Element ? e.target : document.body;
    if (!shortcut.startsWith('Mod+') && (target.closest('input, textarea, select, [contenteditable]') || preference('keys') === 'off')) return;
    if (shortcut === keys.talk) return pushToTalk(e, target);
    const action = actions[shortcut];
    if (!action) return;
    e.preventDefault(); // or the browser acts on it, or the letter lands in the field that the key opens
    if (!e.repeat) action();
  });
  addEventListener('keyup', (e) => {
    if (e.key !== keys.talk) return;
    if (talk === 'talking') e.preventDefault(); // or the microphone's button is pressed after all
    stopTalking();
  });
  addEventListener('blur', stopTalking); // no keyup follows
}
