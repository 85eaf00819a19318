import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { throwPendingFaults } from './process.ts';

/** How long a browser may take to start or to load a page: half a minute has happened on a busy machine. */
export const patience = 120_000;

type Truthy<T> = Exclude<T, false | 0 | '' | null | undefined | void>;

/** Polls until `check` returns something true, and returns that. It fails at once if a process of the lab has crashed. */
export async function until<T>(what: string, check: () => T | PromiseLike<T>, ms = 60_000): Promise<Truthy<T>> {
  const end = Date.now() + ms;
  for (;;) {
    throwPendingFaults();
    let last: unknown;
    try {
      last = await check();
      if (last) return last as Truthy<T>;
    } catch (error) {
      last = error;
    }
    assert.ok(Date.now() < end, `${what}: not within ${ms / 1000} s; last: ${last instanceof Error ? last.stack : JSON.stringify(last)}`);
    await pause(100);
  }
}

export interface Pause {
  readonly from: number;
  readonly to: number;
  readonly ms: number;
}

/** Finds where an event that is due `every` so many milliseconds came late. A pause's effects may show for `aftermath` milliseconds. */
export function pausesOf(beats: readonly number[], every: number, aftermath = 0): Pause[] {
  return beats.slice(1).map((to, i) => ({ from: beats[i]!, to: to + aftermath, ms: to - beats[i]! - every })).filter(({ ms }) => ms > every);
}

/** Returns the longest of the pauses that overlap a period, or 0. */
export function pauseWithin(pauses: readonly Pause[], from: number, to: number): number {
  return Math.max(0, ...pauses.filter((one) => one.from < to && one.to > from).map(({ ms }) => ms));
}
