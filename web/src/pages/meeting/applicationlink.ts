// Links of the form /m/ROOM#token=JWT, with which an application sends its user to the web client.

import type { Entry } from '../../lib/meeting/entry';
import { readClaims } from '../../lib/meeting/permissions';
import { readApplicationToken, rememberApplicationToken } from '../../lib/settings';

/** Makes an entry prefer the token of the link by which this tab reached a room. */
export function acceptTokenLinks(entry: Entry): Entry {
  const tokens = new Map<string, string>(); // for a browser that refuses storage
  let current = '';
  const findToken = (room: string): string => {
    const fragment = new URLSearchParams(location.hash.slice(1));
    const offered = fragment.get('token');
    if (offered !== null) {
      fragment.delete('token'); // users pass the address on
      history.replaceState(null, '', `${location.pathname}${location.search}#${fragment.toString()}`.replace(/#$/, ''));
      // A token for another room would take the user to a meeting that the address does not name.
      if (readClaims(offered)?.room === room) {
        tokens.set(room, offered);
        rememberApplicationToken(room, offered);
      }
    }
    current = tokens.get(room) ?? readApplicationToken(room);
    return current;
  };
  return { ...entry, previewToken: findToken, token: async (room, name) => findToken(room) || entry.token(room, name), foreignToken: () => current !== '' };
}
