// The choice of the language, and the texts in it: the tables are in text/. Text
// is a branded string: the DOM helper takes nothing else, so a literal cannot
// reach the page without passing through a table.

import type { When } from '../lib/route';
import type { Plan } from '../lib/meeting/state';
import { en } from './text/en';
import type { Key } from './text/en';
import { dropHonorifics, ja } from './text/ja';

export type { Key };

declare const brand: unique symbol;
export type Text = string & { readonly [brand]: true };

export const languages = { en: 'English', ja: '日本語' } as const;
export type Language = keyof typeof languages;

export const tables: Record<Language, Record<Key, string>> = { en, ja };

let current: Language = 'en';

export function language(): Language {
  return current;
}

export function setLanguage(l: Language): void {
  current = l;
}

/** The wish (?lang= or a saved choice) if we speak it, else the first language of the browser that we speak, else English. */
export function pickLanguage(wish: string | null, preferred: readonly string[]): Language {
  for (const tag of [wish ?? '', ...preferred]) {
    const base = tag.toLowerCase().split('-')[0] ?? '';
    if (base in tables) return base as Language;
  }
  return 'en';
}

/** The text of a key in the chosen language, with {placeholders} filled in. */
export function t(key: Key, values?: Record<string, string | number>): Text {
  return fillPlaceholders(tables[current][key], values);
}

/** Returns a `t` that also knows the texts of a view that is loaded on demand. */
export function extendText<K extends string>(more: Record<Language, Record<K, string>>): (key: K | Key, values?: Record<string, string | number>) => Text {
  return (key, values) => key in more.en ? fillPlaceholders(more[current][key as K], values) : t(key as Key, values);
}

export function fillPlaceholders(text: string, values?: Record<string, string | number>): Text {
  if (!values) return text as Text;
  return dropHonorifics(text, values).replace(/\{(\w+)\}/g, (whole, name: string) => String(values[name] ?? whole)) as Text;
}

/** Text that comes from people or devices, not from us: a name, a message, a label. */
export function raw(s: string): Text {
  return s as Text;
}

/** The message and hint of a problem: an error code, which may have an address to go to behind it. An unknown code reads as internal. */
export function errorText(problem: string): { message: Text; hint: Text } {
  const [code = '', address] = problem.split(' ');
  if (code === 'misdirected' && address) return { message: t('error.misdirected'), hint: t('hint.misdirected.to', { address }) };
  const known = `error.${code}` in en ? code : 'internal';
  return { message: t(`error.${known}` as Key), hint: t(`hint.${known}` as Key) };
}

/** How many people, in words. */
export function countPeople(count: number): Text {
  return t(count === 1 ? 'people.count.one' : 'people.count.other', { count });
}

/** When a meeting is, on the clock of whoever reads it. */
export function period({ at, minutes }: When): Text {
  const day = new Date(at).toLocaleDateString(current, { dateStyle: 'full' }).replaceAll(' ', '\u00a0'); // day and time may stand below each other, and no half of one
  return t('when', { day, from: clock(new Date(at)), to: clock(new Date(at + minutes * 60_000)) });
}

/** How a meeting repeats, and until when. */
export function describeSeries({ repeat, lastAt }: NonNullable<Plan['series']>): Text {
  return t('plan.series', { repeat: t(`plan.repeat.${repeat}`), day: new Date(lastAt).toLocaleDateString(current, { dateStyle: 'long' }) });
}

/** What the clock here is called on a day, for readers elsewhere. */
export function zone(at: number): string {
  return new Intl.DateTimeFormat(current, { timeZoneName: 'short' }).formatToParts(at).find((part) => part.type === 'timeZoneName')?.value ?? '';
}

/** How long something takes, in words. */
export function span(minutes: number): Text {
  const [unit, value] = minutes < 60 ? ['minute', minutes] : ['hour', minutes / 60];
  return value.toLocaleString(current, { style: 'unit', unit: unit as string, unitDisplay: 'long', maximumFractionDigits: 2 }) as Text;
}

/** A time of day as people of this language write it. */
export function clock(at: Date): Text {
  return at.toLocaleTimeString(current, { hour: 'numeric', minute: '2-digit' }) as Text;
}

/** A number as people of this language write it. */
export function amount(value: number, digits: number): string {
  return value.toLocaleString(current, { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** How long ago that was, in words. */
export function ago(at: Date): Text {
  const seconds = (Date.now() - at.getTime()) / 1000;
  const steps = [['day', 86_400], ['hour', 3600], ['minute', 60]] as const;
  const [unit, length] = steps.find(([, n]) => seconds >= n) ?? ['minute', 60];
  return new Intl.RelativeTimeFormat(current, { numeric: 'auto' }).format(-Math.floor(seconds / length), unit) as Text;
}

/** What a language is called in the chosen one; its tag where nobody knows. */
export function languageName(tag: string): Text {
  try {
    return (new Intl.DisplayNames(current, { type: 'language' }).of(tag) ?? tag) as Text;
  } catch {
    return tag as Text;
  }
}

/** Minutes and seconds that are left, as a clock shows them. */
export function duration(ms: number): Text {
  const seconds = Math.ceil(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}` as Text;
}
