import './sidebar.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { s } from '../../../ui/text/spaces';
import { useSelector } from '../context';
import { SpaceRow } from './spacerow';

const rowsPerStep = 40;

/** Renders the first rows and the selected one, and more as the end of the list approaches. */
export function SpaceList({ spaces, selected, isRanked }: { spaces: readonly Space[]; selected: string; isRanked: boolean }): VNode {
  const [limit, setLimit] = useState(rowsPerStep);
  const shown = spaces.filter(({ id }, i) => i < limit || id === selected);
  const favorites = useSelector(() => shown.filter((space) => space.favorite && !isRanked));
  const others = shown.filter((space) => !favorites.includes(space));
  const renderRows = (rows: readonly Space[]): VNode[] => rows.map((space) => <SpaceRow key={space.id} space={space} isSelected={space.id === selected} />);
  return (
    <>
      {favorites.length > 0 && <><h2>{s('favorites')}</h2><ul class="msg-favorites">{renderRows(favorites)}</ul></>}
      {favorites.length > 0 && others.length > 0 && <h2>{s('recent')}</h2>}
      <ul>{renderRows(others)}</ul>
      {spaces.length > limit && <ListEnd limit={limit} onReached={() => setLimit(limit + rowsPerStep)} />}
    </>
  );
}

/** It is a button for screen readers, which may not scroll. */
function ListEnd({ limit, onReached }: { limit: number; onReached(): void }): VNode {
  const element = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const button = element.current;
    if (!button) return;
    const options = { root: button.closest('.msg-spaces'), rootMargin: '400px' };
    const observer = new IntersectionObserver((entries) => entries.some((entry) => entry.isIntersecting) && onReached(), options);
    observer.observe(button);
    return () => observer.disconnect();
  }, [limit]);
  const showMore = (e: Event): void => {
    e.stopPropagation(); // a click in the list clears the query
    onReached();
  };
  return <Button ref={element} small wide class="msg-list-end" action="more-spaces" onClick={showMore}>{s('showMore')}</Button>;
}
