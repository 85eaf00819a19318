// The part of single sign-on that runs before a page reads its URL, and so is in the first load.

/** `restart` is a sign-in that the provider initiated. `renewInTab` renews a session in a tab that then closes. */
export type Purpose = 'signIn' | 'restart' | 'link' | 'test' | 'renew' | 'renewInTab';

/** What the page remembers while the browser is at the provider. The flow is useless without the device key. */
interface SavedFlow { readonly flow: string; readonly state: string; readonly purpose: Purpose; readonly returnTo: string }

/** Each tab keeps its own flow. The latest one is also in localStorage, because a provider may return in a new tab. */
const storageKey = 'sotto.sso';

const readFlow = (storage: Storage): SavedFlow | null => JSON.parse(storage.getItem(storageKey) ?? 'null') as SavedFlow | null;

let captured: { readonly response: URLSearchParams; readonly saved: SavedFlow | null } | null = null;

/** Returns the parameters of a provider's response or of a provider-initiated sign-in, if the URL has them. */
export function readProviderResponse({ hash, search }: Pick<URL, 'hash' | 'search'>): URLSearchParams | null {
  const candidates = [hash.slice(1), search].map((text) => new URLSearchParams(text));
  return candidates.find((p) => p.has('SAMLResponse') || p.has('iss') || (p.has('state') && (p.has('code') || p.has('error')))) ?? null;
}

/** Removes a provider's response from the URL and the history, and restores the URL at which the flow began. `fallback` is the URL to show otherwise. */
export function captureProviderResponse(fallback?: string): void {
  const response = readProviderResponse(location);
  if (!response) return history.replaceState(null, '', fallback);
  const isLatest = readFlow(localStorage)?.state === (response.get('state') ?? response.get('RelayState'));
  const saved = readFlow(isLatest ? localStorage : sessionStorage);
  // At the public name, the console shares the web client's redirect URI.
  if (fallback && saved?.returnTo.startsWith('/console/')) return location.replace(`/console/${location.search}${location.hash}`);
  if (isLatest) localStorage.removeItem(storageKey);
  sessionStorage.removeItem(storageKey);
  captured = { response, saved };
  history.replaceState(null, '', saved?.returnTo ?? fallback ?? location.pathname);
}

/** Reports whether `resume` has something to do. */
export function hasProviderResponse(): boolean {
  return captured !== null;
}

/** Returns the purpose of the flow that `resume` would finish. */
export function findResponsePurpose(): Purpose | undefined {
  return captured?.saved?.purpose;
}

/** Returns the captured response, once. */
export function takeProviderResponse(): typeof captured {
  const taken = captured;
  captured = null;
  return taken;
}

export function saveFlow(flow: SavedFlow, tabStorage = sessionStorage): void {
  for (const storage of [tabStorage, localStorage]) storage.setItem(storageKey, JSON.stringify(flow));
}
