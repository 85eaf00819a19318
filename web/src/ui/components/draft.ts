// A user's changes to the values of a document, and how they move to a newer version of it.

import { splitList } from './fields';

export interface Draft<Values> {
  /** The values that the user has seen. */
  readonly base: Values;
  /** Only values that differ from the base. */
  readonly changes: Partial<Values>;
}

type Members = Readonly<Record<string, unknown>>;

const isRecord = (value: unknown): value is Members => typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);

export function isEqual(a: unknown, b: unknown): boolean {
  if (isList(a) && isList(b)) return a.length === b.length && a.every((item, index) => isEqual(item, b[index]));
  return isRecord(a) && isRecord(b) ? listDifferences(a, b).length === 0 : a === b;
}

/** Returns the names of the values that differ. */
export function listDifferences<Values extends object>(a: Values, b: Values): (keyof Values & string)[] {
  return (Object.keys({ ...a, ...b }) as (keyof Values & string)[]).filter((name) => !isEqual(a[name], b[name]));
}

export function createDraft<Values extends object>(base: Values, changes: Partial<Values>): Draft<Values> {
  const values = { ...base, ...changes };
  return { base, changes: Object.fromEntries(listDifferences(base, values).map((name) => [name, values[name]])) as Partial<Values> };
}

const splitAt = (boundary: RegExp) => (text: string): string[] => text.split(boundary).map((item) => item.trim()).filter(Boolean);

/** The ways in which a field holds a list as text. */
const listFormats = {
  commas: { split: splitList, separator: ', ' },
  spaces: { split: splitList, separator: ' ' },
  words: { split: splitList, separator: '\n' },
  lines: { split: splitAt(/\n/), separator: '\n' }, // an item can contain spaces and commas
  uris: { split: splitAt(/\s/), separator: '\n' }, // an item can contain commas
  pem: { split: splitAt(/(?=-----BEGIN )/), separator: '\n' },
};

/** The format of each value that is a list typed as text. */
export type TextLists<Values> = { readonly [Name in keyof Values]?: keyof typeof listFormats };

interface Merge {
  readonly value: unknown;
  /** The value lacks a change of theirs, because ours contradicts it. */
  readonly replaces: boolean;
}

type List = readonly unknown[];

const findItem = (list: List, item: unknown): number => list.findIndex((other) => isEqual(item, other));
const hasItem = (list: List, item: unknown): boolean => findItem(list, item) >= 0;
const isReordered = (a: List, b: List): boolean => !isEqual(a.filter((item) => hasItem(b, item)), b.filter((item) => hasItem(a, item)));

/** Applies the additions and removals of both sides. It keeps positions, because some lists are in order of preference. */
function mergeLists(base: List, ours: List, theirs: List): Merge {
  const [first, second] = isReordered(base, ours) ? [ours, theirs] : [theirs, ours];
  const value = first.filter((item) => hasItem(second, item) || !hasItem(base, item));
  let position = value.length;
  for (const item of second.toReversed()) {
    if (hasItem(value, item)) position = findItem(value, item);
    else if (!hasItem(base, item)) value.splice(position, 0, item);
  }
  return { value, replaces: isReordered(base, theirs) && isReordered(value, theirs) };
}

/** Merges lists by item and objects by member. Where both sides have changed another value, `ours` wins. */
function mergeValue(base: unknown, ours: unknown, theirs: unknown, format?: keyof typeof listFormats): Merge {
  if (isEqual(base, ours) || isEqual(ours, theirs)) return { value: theirs, replaces: false };
  if (isEqual(base, theirs)) return { value: ours, replaces: false };
  if (format) {
    const { split, separator } = listFormats[format];
    const parse = (text: unknown): string[] => (typeof text === 'string' ? split(text) : []);
    const { value, replaces } = mergeLists(parse(base), parse(ours), parse(theirs));
    return { value: (value as string[]).join(separator), replaces };
  }
  if (isList(base) && isList(ours) && isList(theirs)) return mergeLists(base, ours, theirs);
  if (!isRecord(base) || !isRecord(ours) || !isRecord(theirs)) return { value: ours, replaces: true };
  const { values, replaced } = mergeMembers(base, ours, theirs);
  return { value: values, replaces: replaced.length > 0 };
}

function mergeMembers(base: Members, ours: Members, theirs: Members, lists: TextLists<Members> = {}): { values: Members; replaced: string[] } {
  const merges = Object.keys({ ...ours, ...theirs }).map((name) => ({ name, ...mergeValue(base[name], ours[name], theirs[name], lists[name]) }));
  return { values: Object.fromEntries(merges.map(({ name, value }) => [name, value])), replaced: merges.filter(({ replaces }) => replaces).map(({ name }) => name) };
}

/** Returns the draft that makes the same changes to the current values, and the names of the values in which it replaces another change. */
export function rebaseDraft<Values extends object>({ base, changes }: Draft<Values>, current: Values, lists?: TextLists<Values>): { draft: Draft<Values>; replaced: string[] } {
  const { values, replaced } = mergeMembers(base as Members, { ...base, ...changes } as Members, current as Members, lists);
  return { draft: createDraft(current, values as Values), replaced };
}
