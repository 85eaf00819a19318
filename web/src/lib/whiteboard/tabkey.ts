// The key of a tab's copy of a meeting's whiteboard, in sessionStorage.

import type { State } from '../meeting/state';
import { readTab, writeTab } from '../settings';

const lifetimeMs = 10 * 60_000;
const maxPeople = 20;

export interface TabKey { readonly database: string; readonly secret: string; readonly hasSecrets: boolean }

interface StoredKey extends TabKey { readonly savedAt: number; readonly people: readonly string[] }

type Meeting = Pick<State, 'room' | 'breakout' | 'people'>;

const nameKey = ({ room, breakout }: Meeting): string => `board.${room}.${breakout}`;

/** Returns null unless this is the meeting of the copy or its continuation: a later one in the room must not get the drawing. */
export function readTabKey(meeting: Meeting): TabKey | null {
  const key = JSON.parse(readTab(nameKey(meeting)) || 'null') as StoredKey | null;
  if (!key || Date.now() - key.savedAt > lifetimeMs) return null;
  return key.people.length <= 1 || meeting.people.length <= 1 || meeting.people.some(({ id }) => key.people.includes(id)) ? key : null;
}

export const hasTabKey = (meeting: Meeting): boolean => readTab(nameKey(meeting)) !== '';

export function writeTabKey(meeting: Meeting, key: TabKey | null): void {
  const people = meeting.people.slice(0, maxPeople).map(({ id }) => id);
  writeTab(nameKey(meeting), key ? JSON.stringify({ ...key, people, savedAt: Date.now() } satisfies StoredKey) : '');
}
