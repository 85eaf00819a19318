// The calls with which a signed-in user manages the rooms that they own.

import { call } from './api';
import { rememberHost } from './hosttokens';
import type { OwnedRoom, OwnedRooms, ReplacedLink } from './wire';

const formatPath = (room: string): string => `/api/v1/rooms/${encodeURIComponent(room)}`;

export const listOwnedRooms = (offset: number): Promise<OwnedRooms> => call('GET', `/api/v1/rooms?offset=${offset}`);

export const fetchOwnedRoom = (room: string): Promise<OwnedRoom> => call('GET', formatPath(room));

export const closeRoom = (room: string): Promise<unknown> => call('DELETE', formatPath(room));

export async function replaceLink(room: string): Promise<ReplacedLink> {
  const link = await call<ReplacedLink>('POST', `${formatPath(room)}/replace-link`);
  await rememberHost(link.room, link.hostToken);
  return link;
}
