// The directory of open spaces.

import './open.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { OpenSpace } from '../../../lib/messaging/openspaces';
import { sortMatches } from '../../../lib/namesearch';
import { Button } from '../../../ui/components/button';
import { Dialog, useCloseDialog } from '../../../ui/components/dialog';
import { ErrorNotice, Notice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { useAction } from '../../../ui/components/query';
import { language } from '../../../ui/i18n';
import { m } from '../../../ui/text/messaging';
import { s } from '../../../ui/text/spaces';
import { useMessaging, useSelector } from '../context';
import { moveFocus } from '../keyboard';
import { PresenceAvatar } from '../people/labels';
import { pathOfSpace } from '../route';
import { connectOpenSpaces, describeJoinFailure } from './actions';

const maxRows = 100;

interface Listing { spaces: readonly OpenSpace[]; loading: boolean; error?: unknown }

/** Loads all pages, because only the client can sort and filter the titles. */
function useListing(): Listing {
  const messaging = useMessaging();
  const [listing, setListing] = useState<Listing>({ spaces: [], loading: true });
  useLayoutEffect(() => {
    let active = true;
    const { compare } = new Intl.Collator(language(), { numeric: true });
    const loadPages = async (): Promise<void> => {
      for await (const page of connectOpenSpaces(messaging).listPages()) {
        if (!active) return;
        setListing(({ spaces }) => ({ spaces: [...spaces, ...page].sort((a, b) => compare(a.title, b.title)), loading: true }));
      }
    };
    const finishLoading = (error?: unknown): void => setListing(({ spaces }) => ({ spaces, loading: false, error }));
    loadPages().then(finishLoading, finishLoading);
    return () => { active = false; };
  }, [messaging]);
  return listing;
}

export function BrowseDialog(): VNode {
  const listing = useListing();
  const [query, setQuery] = useState('');
  const matching = sortMatches(listing.spaces.map((space) => ({ space, name: space.title })), query.trim()).map(({ space }) => space);
  return (
    <Dialog name="browse-spaces" title={s('browse')} initialFocus={['input']}>
      <div class="msg-browse" onKeyDown={(e) => moveFocus(e, 'input, button')}>
        <div class="search">
          <Icon name="search" />
          <input class="input" type="search" autocomplete="off" maxLength={100} aria-label={s('browse.filter')} placeholder={s('browse.filter')}
            value={query} onInput={(e) => setQuery(e.currentTarget.value)} />
        </div>
        <ErrorNotice error={listing.error} />
        <ul aria-busy={listing.loading}>{matching.slice(0, maxRows).map((space) => <OpenSpaceRow key={space.id} space={space} />)}</ul>
        <p class="help" role="status">{describeListing(listing, matching.length)}</p>
      </div>
    </Dialog>
  );
}

function describeListing({ spaces, loading, error }: Listing, matches: number): string {
  if (loading) return s('browse.loading');
  if (matches > maxRows) return s('browse.more', { count: matches - maxRows });
  return matches > 0 || error ? '' : s(spaces.length > 0 ? 'browse.noMatch' : 'browse.none');
}

function OpenSpaceRow({ space }: { space: OpenSpace }): VNode {
  const messaging = useMessaging();
  const close = useCloseDialog();
  const action = useAction();
  const joined = useSelector((client) => client.getSpace(space.id) !== undefined);
  const title = space.title.trim() || m('untitled');
  const visitSpace = async (): Promise<void> => {
    if (!joined) await connectOpenSpaces(messaging).joinSpace(space.id);
    close();
    messaging.app.visit(pathOfSpace(space.id));
  };
  return (
    <li>
      <div class="msg-person">
        <PresenceAvatar name={title} account="" />
        <span class="msg-lines">
          <span class="msg-tagged"><bdi>{title}</bdi>{joined && <span class="msg-tag">{s('joined')}</span>}</span>
          <span class="help">{m('memberCount', { count: space.members })}</span>
        </span>
        <Button small variant={joined ? undefined : 'primary'} action={joined ? 'view-space' : 'join-space'} busy={action.busy}
          aria-label={s(joined ? 'view.named' : 'join.named', { title })} onClick={() => void action.run(visitSpace)}>
          {s(joined ? 'view' : 'join')}
        </Button>
      </div>
      {action.error !== undefined && <Notice tone="danger">{describeJoinFailure(action.error)}</Notice>}
    </li>
  );
}
