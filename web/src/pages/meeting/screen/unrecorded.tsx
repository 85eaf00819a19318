// The hosts' warning about tracks that the recording is missing.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { UnrecordedTrack } from '../../../lib/wire';
import { Icon } from '../../../ui/components/icon';
import { language } from '../../../ui/i18n';
import { createMinimumDisplay } from '../../../ui/minimumdisplay';
import { t } from '../../../ui/text/dialogs';
import type { ViewProps } from '../../viewprops';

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

function useMinimumDisplay(applies: boolean, durationMs: number): boolean {
  const [, setExpiries] = useState(0);
  const [isShown] = useState(() => createMinimumDisplay(durationMs, () => setExpiries((count) => count + 1)));
  return isShown(applies);
}

export function UnrecordedStrip({ state }: ViewProps): VNode {
  const { unrecorded, recorderLost, recordingLacksKey, people, me, role, recording } = state;
  const showsRecorderLost = useMinimumDisplay(recorderLost, recorderWarningMs);
  // Rejoining does not help a participant who has not agreed, so they get a sentence of their own.
  const withheld = role === 'host' && recording.active ? people.filter((p) => p.withheld) : [];
  const missing = unrecorded.filter((track) => !withheld.some((p) => p.id === track.participant));
  const names = withheld.filter((p) => p.id !== me).map((p) => p.name);
  const warning = [
    showsRecorderLost && recording.active ? t('recorder.lost') : missing.length > 0 && t('unrecorded', { list: listParticipants(missing) }),
    names.length > 0 && t('consent.unrecorded', { list: formatList(names) }),
    recordingLacksKey && t('recorder.novideo'),
  ].filter(Boolean).join(' ');
  return <div class="strip unrecorded" hidden={!warning}><Icon name="warning" /><span role="alert">{warning}</span></div>;
}
