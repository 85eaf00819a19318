// The defaults and limits for the time of a scheduled meeting, in the browser's time zone.

import type { Recurrence } from '../../../lib/wire';
import type { Key } from '../../../ui/text/start';
import { formatLocalTime } from './accountschedule';

const hourMs = 3_600_000;
const maxDaysAhead = 398; // the server's limit is 400

/** The values of the form's inputs: dates are YYYY-MM-DD, and the time is HH:MM. A series without `until` has no end. */
export interface Timing { day: string; time: string; repeat: Recurrence | ''; until: string }

export interface TimingError { readonly field: 'day' | 'time' | 'until'; readonly message: Key }

const addDays = (at: number, days: number): string => formatLocalTime(at + days * 24 * hourMs).slice(0, 10);

export const findLastDay = (): string => addDays(Date.now(), maxDaysAhead);

export const parseStart = ({ day, time }: Timing): number => Date.parse(`${day}T${time}`);

/** Suggests the first full hour that is at least 30 minutes away. */
export function suggestTiming(): Timing {
  const start = formatLocalTime(Math.ceil(Date.now() / hourMs + 0.5) * hourMs);
  return { day: start.slice(0, 10), time: start.slice(11), repeat: '', until: '' };
}

/** Only a meeting that is `stored` on the server can repeat, and has a latest date. A series that is edited may have begun. */
export function validateTiming(timing: Timing, stored: boolean, mayHaveBegun = false): TimingError | null {
  const { day, repeat, until } = timing;
  const start = parseStart(timing);
  const field = day ? 'time' : 'day';
  if (Number.isNaN(start)) return { field, message: 'plan.when.missing' };
  if (start < Date.now() && !mayHaveBegun) return { field, message: 'plan.when.past' };
  if (!stored) return null;
  if (day > findLastDay()) return { field: 'day', message: 'plan.when.far' };
  if (repeat && until && until <= day) return { field: 'until', message: 'plan.until.early' };
  if (repeat && until > findLastDay()) return { field: 'until', message: 'plan.when.far' };
  return null;
}
