// The sidebar and the space that the URL names.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Space } from '../../lib/messaging/space';
import { joinClasses } from '../../ui/classes';
import { ErrorBoundary } from '../../ui/components/boundary';
import { useEventListener } from '../../ui/hooks';
import { useChangeEffect, useMessaging, useSelector } from './context';
import { Conversation } from './conversation/conversation';
import { isComposing, readArrowStep } from './keyboard';
import { useJoinOffer } from './open/offer';
import { Placeholder } from './placeholder';
import { pathOfSpace, readRoute } from './route';
import { SearchPanel } from './search/panel';
import { listSpacesInOrder } from './sidebar/favorites';
import { isListed } from './sidebar/hidden';
import { Sidebar } from './sidebar/sidebar';

const maxPeersWatched = 100;

export function Workspace(): VNode {
  return <div class="msg-workspace"><Columns /></div>;
}

function Columns(): VNode {
  const { changes } = useMessaging();
  const route = useSelector(readRoute);
  const space = useSelector((client) => client.getSpace(route.space));
  const isCurrent = useSelector((client) => client.isListed && !space?.offline.isRestored); // the cache may lack what the URL names
  useLayoutEffect(() => {
    if (!space || !route.message || !isCurrent) return;
    history.replaceState(null, '', pathOfSpace(space.id, route.thread)); // so that the same link works again
    changes.notify();
  });
  usePresenceSubscription(space);
  useJoinOffer(isCurrent ? route.space : '');
  return (
    <div class={joinClasses('msg-columns', space && 'open')}>
      <ErrorBoundary><Navigation selected={route.space} /></ErrorBoundary>
      {space ? <Conversation key={space.id} space={space} thread={route.thread} target={isCurrent || route.message <= space.info.sequence ? route.message : 0} /> : <Placeholder missing={isCurrent ? route.space : ''} />}
    </div>
  );
}

/** The list of spaces, or the message search in its place. */
function Navigation({ selected }: { selected: string }): VNode {
  const { app, client } = useMessaging();
  const [search, setSearch] = useState<string | null>(null);
  const input = useRef<HTMLInputElement>(null);
  const searchButton = useRef<HTMLButtonElement>(null);
  const hasSearched = useRef(false);
  useLayoutEffect(() => {
    hasSearched.current ||= search !== null;
    if (hasSearched.current) (search === null ? searchButton : input).current?.focus();
  }, [search]);
  useEventListener(document, 'keydown', (e: KeyboardEvent) => {
    if (isComposing(e) || document.querySelector('dialog[open]')) return;
    if ((e.ctrlKey || e.metaKey) && e.key === 'k') {
      input.current?.focus();
    } else if (e.altKey && readArrowStep(e)) {
      const spaces = listSpacesInOrder(client).filter((one) => isListed(one, selected));
      const next = spaces[spaces.findIndex(({ id }) => id === selected) + readArrowStep(e)];
      if (next) app.visit(pathOfSpace(next.id));
    } else return;
    e.preventDefault();
  });
  if (search !== null) return <SearchPanel initialText={search} input={input} onClose={() => setSearch(null)} />;
  return <Sidebar selected={selected} input={input} searchButton={searchButton} onSearch={setSearch} />;
}

function usePresenceSubscription(space: Space | undefined): void {
  const { client } = useMessaging();
  useChangeEffect(() => {
    const peers = listSpacesInOrder(client).map(({ info }) => info.peer).filter(Boolean).slice(0, maxPeersWatched);
    client.activity.followPresence([...peers, ...space?.members.current?.map(({ account }) => account) ?? []]);
  }, [space]);
  useLayoutEffect(() => () => client.activity.followPresence([]), [client]);
}
