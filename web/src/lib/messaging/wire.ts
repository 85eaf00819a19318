// The objects of the messaging API (docs/reference/messaging-api.md). All content is ciphertext.

export const basePath = '/api/v1/messaging';
export const maxMessageBytes = 64 << 10;
export const maxMentions = 100;
export const maxPageSize = 200;
export const maxWatched = 200;

/** The messages of a space that cause a notification. */
export type Notify = 'all' | 'mentions' | 'none';
/** The presence of an account, over all its devices. */
export type Presence = 'active' | 'away' | 'offline';
export type Role = 'participant' | 'moderator';

/** `key` is a key URI, and `data` is base64. */
export interface Sealed { key: string; data: string }

export interface Space {
  id: string;
  domain: string;
  kind: 'direct' | 'group';
  moderated: boolean;
  peer?: string;
  title?: { sender: string; content: Sealed };
  members: number;
  external: boolean;
  archived?: boolean;
  peerGone?: boolean;
  unreachable?: boolean;
  epoch: number;
  sequence: number;
  version: number;
  expired: number;
  updated: string;
  role: Role;
  joinedVersion: number;
  joinedSequence: number;
  read: number;
  mentioned: number;
  notify: Notify;
}

export interface Spaces { spaces: Space[]; more: boolean }
export interface Member { account: string; role: Role; read?: number }
export interface Members { epoch: number; members: Member[]; departed?: string[] }
export interface MemberChange { add?: Member[]; remove?: string[]; epoch?: number }
export interface NewSpace { id: string; kind: Space['kind']; moderated?: boolean; title?: Sealed; members: Member[] }

export interface Message {
  sequence: number;
  version: number;
  id: string;
  kind: string;
  sender: string;
  thread?: number;
  replies?: number;
  revision?: number;
  created: string;
  content?: Sealed;
  accounts?: string[];
  reactions?: { sender: string; content: Sealed }[];
  deletedBy?: string;
}

export interface Messages { messages: Message[]; version: number; more: boolean; reusedFrom?: number }
export interface Problem { code?: string; detail?: string }

export type Command =
  | { type: 'authenticate'; authorization: string; proof: string }
  | { type: 'presence'; state: Presence }
  | { type: 'watch'; accounts: readonly string[] }
  | { type: 'typing'; space: string; thread: number };

export type Event =
  | { type: 'ready' }
  | { type: 'refused'; error: Problem; nonce?: string }
  | { type: 'message'; space: string; message: Message }
  | { type: 'space'; space: string }
  | { type: 'preview'; space: string; sequence: number }
  | { type: 'read'; space: string; account: string; sequence: number }
  | { type: 'typing'; space: string; account: string; thread?: number }
  | { type: 'presence'; account: string; state: Presence }
  | { type: 'resync' };

export const isSpaceId = (id: string): boolean => /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(id);
export const domainOf = (account: string): string => account.slice(account.lastIndexOf('@') + 1);
export const resourceOf = ({ domain, id }: Space): string => `kms://${domain}/resources/${id}`;
