// Reactions, which are drawn over the stage.

import type { VNode } from 'preact';
import { findParticipant } from '../../../lib/meeting/rows';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';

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
