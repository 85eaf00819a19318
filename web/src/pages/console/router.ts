// Routing by URL fragment: `#/page/parameter/...`.

import { confirmLeave } from '../../ui/components/leaveguard';
import { Signal } from '../../ui/signal';

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

const readRoute = (): readonly string[] => (location.hash.startsWith('#/') ? location.hash.slice(2).split('/').filter(Boolean).map(decodeSegment) : []);

/** The page ID, followed by the page's parameters. */
export const route = new Signal(readRoute());
addEventListener('hashchange', () => confirmLeave(() => route.set(readRoute()), () => history.pushState({}, '', `#/${route.get().map(encodeURIComponent).join('/')}`)));

/** Returns the href of a page. */
export function pageLink(page: string, ...parameters: string[]): string {
  return `#/${[page, ...parameters].map(encodeURIComponent).join('/')}`;
}

export function navigate(page: string, ...parameters: string[]): void {
  location.hash = pageLink(page, ...parameters);
}
