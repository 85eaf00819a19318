import { preference, remember } from '../../../lib/settings';
import type { Preference } from '../../../lib/settings';
import { Signal } from '../../../ui/signal';

function observePreference(key: Preference): Signal<string> {
  const signal = new Signal(preference(key));
  signal.subscribe(() => remember(key, signal.get()));
  return signal;
}

/** '' or 'large'. */
export const captionSize = observePreference('captionSize');
export const announceCaptions = observePreference('announceCaptions');
/** The language in which the device captions the user's speech, or '' if it does not. */
export const spokenLanguage = observePreference('spokenLanguage');
