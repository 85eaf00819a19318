// The parts of a message that a call adds (docs/reference/messaging-api.md#calls).

import type { Plaintext } from './envelope';
import { isSpaceId } from './wire';

/** A call rings in a space with at most this many members. */
export const maxRingingMembers = 20;

export type CallContent =
  | { readonly kind: 'card' }
  /** `lines` identifies the chat messages that the text is a copy of. */
  | { readonly kind: 'chat'; readonly lines: readonly string[] }
  /** One of the `parts` messages that copy the transcript of a recording. */
  | { readonly kind: 'transcript'; readonly parts: number }
  /** `id` is that of the library's entry, and `key` its file key in base64url. An unencrypted recording has its own ID and an empty key. */
  | { readonly kind: 'recording'; readonly id: string; readonly key: string };

export function parseCallContent(value: unknown): CallContent | null {
  const { kind, lines, parts, id, key } = (value ?? {}) as Plaintext;
  if (kind === 'card') return { kind };
  if (kind === 'chat' && Array.isArray(lines)) return { kind, lines: lines.filter((line) => typeof line === 'string') };
  if (kind === 'transcript' && typeof parts === 'number') return { kind, parts };
  if (kind !== 'recording' || typeof id !== 'string' || typeof key !== 'string') return null;
  const isRecording = key === '' ? /^\d{8}T\d{6}Z-[a-z2-7]{16}$/.test(id) : isSpaceId(id) && /^[\w-]{43}$/.test(key);
  return isRecording ? { kind, id, key } : null;
}
