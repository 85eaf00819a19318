// What the last participant's tab keeps while the meeting waits for it to return: the keys without which
// the node's chat, polls and recording would be of no use (docs/reference/e2ee-protocol.md#after-a-reload).

import { base64url, fromBase64 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { readTab, writeTab } from '../settings';

/** How long the node waits. */
const lifetimeMs = 120_000;

/** The entry of a recording in a library, and the key of its video. */
export interface RecordingKey {
  readonly id: string;
  readonly fileKey: Bytes;
}

export interface Remainder {
  readonly chatKeys: Bytes;
  /** The meeting was being recorded. */
  readonly recorded: boolean;
  /** This client had admitted the recorder. */
  readonly sponsors: boolean;
  readonly recordingKey: RecordingKey | null;
}

export function keepRemainder(room: string, { chatKeys, recorded, sponsors, recordingKey }: Remainder): void {
  const key = `vacancy.${room}`;
  const value = [Date.now() + lifetimeMs, base64url(chatKeys), recorded, sponsors, ...recordingKey ? [recordingKey.id, base64url(recordingKey.fileKey)] : []].join(' ');
  writeTab(key, value);
  setTimeout(() => readTab(key) === value && writeTab(key, ''), lifetimeMs);
}

/** Erases the remainder. Once it has expired, it only tells whether there was a recording. */
export function takeRemainder(room: string): Remainder {
  const key = `vacancy.${room}`;
  const [until, chatKeys = '', recorded, sponsors, id, fileKey = ''] = readTab(key).split(' ');
  writeTab(key, '');
  const isCurrent = Date.now() < Number(until);
  return {
    chatKeys: fromBase64(isCurrent ? chatKeys : ''), recorded: recorded === 'true', sponsors: isCurrent && sponsors === 'true',
    recordingKey: isCurrent && id ? { id, fileKey: fromBase64(fileKey) } : null,
  };
}
