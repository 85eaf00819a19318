// Reactions and captions, which are drawn over the stage.

import type { VNode } from 'preact';
import { findParticipant } from '../../../lib/meeting/rows';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../viewprops';

const maxCaptions = 2;

/** Hidden from screen readers, which would otherwise talk over the speaker. */
export function Reactions({ state: { reactions, people, me } }: ViewProps): VNode {
  return (
    <div class="reactions" aria-hidden="true">
      {reactions.map(({ id, participant, emoji }) => (
        <div key={id} class="reaction"><span>{emoji}</span><bdi>{participant === me ? t('chat.you') : findParticipant(people, participant)?.name}</bdi></div>
      ))}
    </div>
  );
}

export function Captions({ state: { captions, captionsIn, people } }: ViewProps): VNode | null {
  if (captionsIn === '' || captions.length === 0) return null;
  return (
    <div class="captions" role="region" aria-label={t('captions.title')}>
      {captions.slice(-maxCaptions).map(({ from, passage, language, speaker, text }) => (
        <p key={`${from} ${passage}`} lang={language}><b>{findParticipant(people, speaker)?.name}</b><bdi>{text}</bdi></p>
      ))}
    </div>
  );
}
