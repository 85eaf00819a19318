// Invites the user to the newest poll in which they can still vote.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { PollSession } from '../../../lib/meeting/polls';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/polls';
import type { ViewProps } from '../../viewprops';
import { canVote, currentSession, usePollSession } from './session';

export function PollStrip(props: ViewProps): VNode | null {
  usePollSession(props);
  const session = useStore(currentSession);
  return session && <Invitation {...props} session={session} />;
}

function Invitation({ app, state, session }: ViewProps & { session: PollSession }): VNode | null {
  const { polls } = useStore(session.store);
  const [dismissed, setDismissed] = useState<readonly string[]>([]);
  const content = polls.filter((poll) => !poll.isOwn && !dismissed.includes(poll.id) && canVote(state, poll)).at(-1)?.content;
  if (!content || state.panel === 'polls') return null;
  return (
    <div class="strip poll-strip">
      <Icon name="poll" /><span role="alert">{t('poll.announce', { question: content.question })}</span>
      <Button small variant="primary" action="open-poll" onClick={() => app.panel('polls')}>{t('poll.vote')}</Button>
      <IconButton icon="close" label={t('poll.dismiss')} onClick={() => setDismissed(polls.map(({ id }) => id))} />
    </div>
  );
}
