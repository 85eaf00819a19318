// Makes the document's title and the focus follow the screen.

import { useLayoutEffect } from 'preact/hooks';
import { t } from './i18n';

let screenTitle = '';
let unreadCount = 0;
let isFirstScreen = true;

function updateTitle(): void {
  const title = `${unreadCount > 0 ? `(${unreadCount}) ` : ''}${screenTitle && `${screenTitle} · `}${t('app.name')}`;
  if (document.title !== title) document.title = title;
}

export function setTitleCount(count: number): void {
  unreadCount = count;
  updateTitle();
}

/** Focuses the screen's heading, unless one of its controls has taken the focus. A frame never takes it from its host. */
function focusScreen(): void {
  const { activeElement, body } = document;
  if (activeElement !== body && !activeElement?.closest('[data-navigation]')) return;
  if (parent !== window && !document.hasFocus()) return;
  const target = [...document.querySelectorAll<HTMLElement>('h1, h2, [role="main"]')].find((element) => element.getClientRects().length > 0);
  if (!target) return;
  target.tabIndex = -1;
  target.focus({ preventScroll: true });
}

/** Called by the component that fills the page. The title is null while it does not. */
export function useScreen(title: string | null): void {
  const isShown = title !== null;
  useLayoutEffect(() => {
    if (!isShown) return;
    screenTitle = title;
    updateTitle();
  }, [title]);
  useLayoutEffect(() => {
    if (!isShown) return;
    if (!isFirstScreen) queueMicrotask(focusScreen); // after the other components have rendered
    isFirstScreen = false;
  }, [isShown]);
}
