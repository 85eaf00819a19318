import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { maxRooms, rememberEncrypted, rememberedPin, wasEncrypted } from './roommemory';

const stored = new Map<string, string>();

beforeEach(() => {
  stored.clear();
  vi.useFakeTimers();
  vi.stubGlobal('localStorage', {
    get length() { return stored.size; },
    key: (i: number) => [...stored.keys()][i] ?? null,
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => stored.set(key, value),
    removeItem: (key: string) => stored.delete(key),
  });
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('a room is remembered without its ID, and its pin only rises', () => {
  expect(wasEncrypted('k3j5a-qq2mz')).toBe(false);
  rememberEncrypted('k3j5a-qq2mz', 'zero-trust');
  rememberEncrypted('k3j5a-qq2mz', '');
  expect([wasEncrypted('k3j5a-qq2mz'), rememberedPin('k3j5a-qq2mz'), wasEncrypted('other')]).toEqual([true, 'zero-trust', false]);
  expect(JSON.stringify([...stored])).not.toContain('k3j5a');
});

test('the storage is bounded, and the oldest room without a pin is forgotten first', () => {
  rememberEncrypted('pinned', 'required');
  vi.advanceTimersByTime(1);
  rememberEncrypted('oldest', '');
  for (let i = 2; i < maxRooms; i++) stored.set(`sotto.room.${i}`, `${Date.now() + 1} `);
  vi.advanceTimersByTime(2);
  rememberEncrypted('newest', '');
  expect(stored.size).toBe(maxRooms);
  expect(['pinned', 'oldest', 'newest'].map(wasEncrypted)).toEqual([true, false, true]);
});

test('without storage a room is remembered until the page closes', () => {
  vi.stubGlobal('localStorage', undefined);
  rememberEncrypted('private', 'required');
  expect(rememberedPin('private')).toBe('required');
});
