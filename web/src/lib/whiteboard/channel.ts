// What a whiteboard needs of a meeting or a space.

import type { Fields } from './element';

export interface Outgoing { readonly id: string; readonly element: string; readonly replaces: string[]; readonly content: Fields }

export interface Incoming {
  readonly id: string;
  readonly element: string;
  /** A participant ID or an account. */
  readonly sender: string;
  /** New members will soon lack its key, so it must be written again. */
  readonly isExpiring?: boolean;
  /** Resolves to null if the entry is not authentic, or its key is unknown. */
  open(): Promise<Fields | null>;
}

export interface Position { readonly log: string; readonly position: number }

/** The effects of the organization's policies on this user. */
export interface Restrictions { readonly needsInspection?: boolean; readonly noUploads?: boolean; readonly noDownloads?: boolean }

export interface ChannelListener {
  receiveEntries(entries: readonly Incoming[], transient: boolean): void;
  /** Events may have been lost. */
  refresh(): void;
}

export interface Channel {
  readonly pollIntervalMs: number;
  /** Another `log` in the result means that the server may have lost its entries. */
  read(after: Position): Promise<Position & Restrictions & { entries: readonly Incoming[]; more: boolean }>;
  write(entries: readonly Outgoing[], transient: boolean): Promise<void>;
  subscribe(listener: ChannelListener): () => void;
}
