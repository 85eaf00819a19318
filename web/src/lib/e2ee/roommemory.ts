// What this browser knows of the rooms that it has been in: that a room was encrypted, and its pin.
// A room ID is a credential, so entries are stored under its hash. Each room has an entry of its
// own, so that tabs do not overwrite each other's.

import { sha256 } from '@noble/hashes/sha2.js';
import { base64url, utf8 } from '../account/bytes';
import { pinOf, strongest } from './status';
import type { Pin } from './status';

const prefix = 'sotto.room.';
export const maxRooms = 1000;

// An entry is the time of the last visit in Unix milliseconds, a space, and the pin.
const unsaved = new Map<string, string>(); // entries that storage refused
const keyOf = (room: string) => prefix + base64url(sha256(utf8(`sotto room memory 1\0${room}`)).slice(0, 16));

function readEntry(room: string): string | null {
  const key = keyOf(room);
  try {
    return unsaved.get(key) ?? localStorage.getItem(key);
  } catch {
    return null;
  }
}

/** Reports whether this browser has been in an end-to-end encrypted meeting in the room. */
export function wasEncrypted(room: string): boolean {
  return readEntry(room) !== null;
}

/** The encryption that the room is known to require. */
export function rememberedPin(room: string): Pin {
  return strongest(pinOf(readEntry(room)?.split(' ')[1]), readReleasedPin(room));
}

/** Notes that the room is encrypted. Its pin only rises. */
export function rememberEncrypted(room: string, pin: Pin): void {
  const key = keyOf(room);
  const entry = `${Date.now()} ${strongest(pin, rememberedPin(room))}`;
  try {
    localStorage.setItem(key, entry);
    unsaved.delete(key);
    evictOldest();
  } catch {
    unsaved.set(key, entry);
  }
}

// Rooms without a pin go first.
function evictOldest(): void {
  const keys = Array.from({ length: localStorage.length }, (_, i) => localStorage.key(i) ?? '').filter((key) => key.startsWith(prefix));
  if (keys.length <= maxRooms) return;
  const entries = keys.map((key) => {
    const [at, pin] = (localStorage.getItem(key) ?? '').split(' ');
    return { key, at: Number(at) || 0, pinned: pin ? 1 : 0 };
  }).sort((a, b) => b.at - a.at).slice(1); // never the entry just written
  entries.sort((a, b) => a.pinned - b.pinned || a.at - b.at);
  for (const { key } of entries.slice(0, keys.length - maxRooms)) localStorage.removeItem(key);
}

// Released clients keep the pin in the tab's storage, which survives the reload after an upgrade.
function readReleasedPin(room: string): Pin {
  try {
    return pinOf(sessionStorage.getItem(`sotto.e2ee.${room}`));
  } catch {
    return '';
  }
}
