import type { VNode } from 'preact';
import { failureOf } from '../../lib/api';
import { Button } from '../../ui/components/button';
import { Icon } from '../../ui/components/icon';
import { useQuery } from '../../ui/components/query';
import { m } from '../../ui/text/messaging';
import { s } from '../../ui/text/spaces';
import { useMessaging, useSelector } from './context';
import { NewDirectDialog, NewGroupDialog, showDialog } from './dialogs';
import { PendingRow } from './history/message';
import { BrowseDialog } from './open/browse';

/** Fills the place of a conversation, whose ID is `missing`. It also offers the unsent messages of spaces that the user has left. */
export function Placeholder({ missing }: { missing: string }): VNode {
  const messaging = useMessaging();
  const refusal = useQuery(async () => (missing ? messaging.client.fetchSpace(missing).then(() => undefined, (e: unknown) => failureOf(e).cause) : undefined), [missing]).data;
  const unsent = useSelector((client) => client.outbox.entries.filter((entry) => entry.error && !client.getSpace(entry.space)));
  return (
    <main class="msg-placeholder">
      <Icon name="lock" />
      <h2>{m('welcome')}</h2>
      <p class="help">{m(refusal === 'return-deferred' ? 'returnDeferred' : missing ? 'notMember' : 'welcomeText')}</p>
      <div class="row center">
        <Button variant="primary" action="new-direct" onClick={() => showDialog(messaging, <NewDirectDialog />)}>{m('newDirect')}</Button>
        <Button action="new-group" onClick={() => showDialog(messaging, <NewGroupDialog />)}>{m('newGroup')}</Button>
        <Button action="browse-spaces" onClick={() => showDialog(messaging, <BrowseDialog />)}>{s('browse')}</Button>
      </div>
      <section class="msg-unsent" hidden={unsent.length === 0}>
        <h3>{m('unsent')}</h3>
        <div>{unsent.map((entry) => <PendingRow key={entry.id} space={null} entry={entry} continued={false} />)}</div>
      </section>
    </main>
  );
}
