// Formats numbers and times in the console's language and the browser's time zone.

import { language } from '../../ui/language';

/** Shown in place of a missing value. */
export const missing = '–';

export function formatNumber(value: number, maximumFractionDigits = 0): string {
  return value.toLocaleString(language(), { maximumFractionDigits });
}

export function formatPercent(ratio: number): string {
  return ratio.toLocaleString(language(), { style: 'percent', maximumFractionDigits: 1 });
}

function formatScaled(value: number, units: readonly string[]): string {
  const exponent = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log10(Math.abs(value)) / 3)));
  const scaled = value / 1000 ** exponent;
  return `${formatNumber(scaled, scaled < 100 ? 1 : 0)}\u00a0${units[exponent]}`;
}

export function formatBytes(bytes: number): string {
  return formatScaled(bytes, ['B', 'kB', 'MB', 'GB', 'TB']);
}

export function formatBitrate(bitsPerSecond: number): string {
  return formatScaled(bitsPerSecond, ['bit/s', 'kbit/s', 'Mbit/s', 'Gbit/s']);
}

export function formatMilliseconds(seconds: number): string {
  return `${formatNumber(seconds * 1000, seconds < 0.01 ? 1 : 0)}\u00a0ms`;
}

/** Formats a duration as `m:ss` or `h:mm:ss`. */
export function formatDuration(seconds: number): string {
  const total = Math.max(0, Math.round(seconds));
  const pad = (part: number): string => String(part).padStart(2, '0');
  const [hours, minutes] = [Math.floor(total / 3600), Math.floor(total / 60) % 60];
  return `${hours > 0 ? `${hours}:${pad(minutes)}` : minutes}:${pad(total % 60)}`;
}

export type Timestamp = string | number | null | undefined;

function formatTimestamp(at: Timestamp, options: Intl.DateTimeFormatOptions): string {
  const date = new Date(at ?? NaN);
  return date.getTime() > 0 ? date.toLocaleString(language(), options) : missing; // also for Go's zero time
}

export function formatDateTime(at: Timestamp): string {
  return formatTimestamp(at, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });
}

export function formatDate(at: Timestamp): string {
  return formatTimestamp(at, { dateStyle: 'medium' });
}

export function formatTime(at: Timestamp): string {
  return formatTimestamp(at, { timeStyle: 'medium', hourCycle: 'h23' });
}
