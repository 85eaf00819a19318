// The HTTP calls that list recordings, and those for the recordings that have no file key.

import { requireExport } from '../../../lib/account/restriction';
import { Failure, post } from '../../../lib/api';
import { allHostTokens, hostToken } from '../../../lib/hosttokens';
import type { SealedDetails } from '../../../lib/recordings/details';
import type { StoredTranscript } from '../../../lib/recordings/transcript';

export interface Recording {
  id: string;
  room: string;
  started: string;
  seconds: number;
  bytes: number;
  running: boolean;
  /** At least one track is encrypted or unreadable. */
  encrypted: boolean;
  incomplete: boolean;
  /** The archive has the video in place of the tracks. */
  tracksDeleted?: boolean;
  video: {
    state: 'none' | 'preparing' | 'ready' | 'failed' | 'unavailable';
    reason?: 'running' | 'encrypted' | 'empty' | 'no_ffmpeg' | 'no_space' | 'error';
    bytes?: number;
  };
  videoUrl: string;
  archiveUrl: string;
  /** The signed-in user has started it. */
  owned?: boolean;
  title?: string;
  /** The owner, if it is shared with the user. Without a host token, the room and the URLs are then empty. */
  sharedBy?: string;
  sharedWith?: readonly string[];
  /** The members of a space can play it. */
  posted?: boolean;
}

export interface RecordingList {
  recordings: Recording[];
  /** A server of the cluster did not answer. */
  partial?: boolean;
  /** Recording is turned off. */
  disabled?: boolean;
}

/** What the appliance says of a recording. Library.open authenticates id, details, and the author or else the owner. */
export interface Entry {
  readonly id: string;
  readonly owner: string;
  /** After a transfer: the account that encrypted the details. */
  readonly author?: string;
  readonly room: string;
  readonly created: string;
  readonly details: SealedDetails;
  readonly state: 'recording' | 'preparing' | 'ready' | 'failed';
  readonly reason?: string;
  readonly notes?: readonly string[];
  readonly seconds: number;
  readonly bytes: number;
  readonly sharedWith?: readonly string[];
  /** The members of a space can play it. */
  readonly posted?: boolean;
  readonly archiveUrl?: string;
}

export interface EntryList { readonly entries: readonly Entry[]; readonly more?: boolean }

export const libraryPath = '/api/v1/library';
const maxHostTokens = 64; // of one request

/** Lists the user's newest recordings that have a file key, in one room or in all if room is empty. */
export async function listEntries(room: string, limit: number, signedIn: boolean): Promise<EntryList> {
  return signedIn ? post<EntryList>(libraryPath, { room, limit }) : { entries: [] };
}

/** Lists the other recordings that this browser hosts or the user owns or shares, in one room or in all if room is empty. */
export async function listRecordings(room: string, signedIn: boolean): Promise<RecordingList> {
  const hostTokens = room ? [hostToken(room) ?? ''].filter(Boolean) : allHostTokens().slice(0, maxHostTokens);
  return signedIn || hostTokens.length > 0 ? post<RecordingList>('/api/v1/recordings', { hostTokens, owned: signedIn, shared: signedIn, room }) : { recordings: [] };
}

export const describeRecording = (id: string): Promise<Entry> => post(`${libraryPath}/${encodeURIComponent(id)}/describe`, {});

/** The response says whether the recording is posted in `card`. */
export const fetchTranscript = (id: string, card?: { space: string; message: string }): Promise<StoredTranscript> =>
  post(`${libraryPath}/${encodeURIComponent(id)}/transcript`, card ?? {});

/** Asks the server to make the video. */
export function prepareVideo({ id, room }: Recording): Promise<Recording> {
  return post<Recording>(`/api/v1/recordings/${encodeURIComponent(id)}/video`, { hostToken: hostToken(room) });
}

/**
 * Has the browser save a file. The HEAD request finds a failure that the browser would not explain.
 * It also opens the connection for the download, which by itself would not get the page's exception
 * for a self-signed certificate.
 */
export async function saveFile(url: string, name = ''): Promise<void> {
  requireExport();
  const response = await fetch(url, { method: 'HEAD' }).catch(() => null);
  if (!response?.ok) throw new Failure(response ? 'unavailable' : 'network');
  Object.assign(document.createElement('a'), { href: url, download: name }).click();
}
