// The hosts' warning about tracks that the recording is missing.

import { language, raw, t } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import type { UnrecordedTrack } from '../../../lib/wire';
import { h, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { createMinimumDisplay } from '../../../ui/minimumdisplay';
import type { View } from '../../../ui/view';

const maxNames = 3;
const recorderWarningMs = 4000;

/** Names each participant once, with the kinds of media that are missing. */
function listParticipants(tracks: readonly UnrecordedTrack[]): string {
  const entries = [...new Map(tracks.map((track) => [track.participant, track.name]))].map(([participant, name]) => {
    const sources = tracks.filter((track) => track.participant === participant).map((track) => track.source);
    const audio = sources.some((source) => source === 'microphone' || source === 'screen-audio');
    const video = sources.some((source) => source === 'camera' || source === 'screen');
    return t(audio && video ? 'unrecorded.both' : audio ? 'unrecorded.audio' : 'unrecorded.video', { name });
  });
  return formatList(entries);
}

function formatList(entries: readonly string[]): string {
  const shown = entries.length > maxNames ? [...entries.slice(0, maxNames - 1), t('unrecorded.others', { count: entries.length - maxNames + 1 })] : entries;
  return new Intl.ListFormat(language()).format(shown);
}

export function unrecordedStrip(): View {
  const words = h('span', { role: 'alert' });
  const element = h('div', { class: 'strip unrecorded', hidden: true }, icon('warning'), words);
  let latest: State;
  const showsRecorderLost = createMinimumDisplay(recorderWarningMs, () => view.update(latest));
  const view = {
    element,
    update(s: State): void {
      latest = s;
      const { unrecorded, recorderLost, recordingLacksKey, people, me, role, recording } = s;
      // Rejoining does not help a participant who has not agreed, so they get a sentence of their own.
      const withheld = role === 'host' && recording.active ? people.filter((p) => p.withheld) : [];
      const missing = unrecorded.filter((track) => !withheld.some((p) => p.id === track.participant));
      const names = withheld.filter((p) => p.id !== me).map((p) => p.name);
      const warnings = [
        showsRecorderLost(recorderLost) && recording.active ? t('recorder.lost') : missing.length > 0 && t('unrecorded', { list: listParticipants(missing) }),
        names.length > 0 && t('consent.unrecorded', { list: formatList(names) }),
        recordingLacksKey && t('recorder.novideo'),
      ].filter((text) => text !== false);
      element.hidden = warnings.length === 0;
      setText(words, raw(warnings.join(' ')));
    },
  };
  return view;
}
