/** An absent part is empty or 0. */
export interface Route {
  readonly space: string;
  readonly thread: number;
  /** The sequence number to open the space or the thread at. */
  readonly message: number;
}

export function readRoute(): Route {
  const readSequence = (name: string): number => {
    const value = Number(new URLSearchParams(location.search).get(name));
    return Number.isSafeInteger(value) && value > 0 ? value : 0;
  };
  return { space: location.pathname.split('/')[2] ?? '', thread: readSequence('thread'), message: readSequence('message') };
}

export function pathOfSpace(space: string, thread = 0, message = 0): string {
  const query = [thread && `thread=${thread}`, message && `message=${message}`].filter(Boolean).join('&');
  return `/messages/${space}${query && `?${query}`}`;
}
