// A user's changes to the values of a document, and how they move to a newer version of it.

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

/** Merges lists by item and objects by member. Where both sides have changed another value, `ours` wins. */
function mergeValue(base: unknown, ours: unknown, theirs: unknown): unknown {
  if (isEqual(base, ours)) return theirs;
  if (isEqual(base, theirs)) return ours;
  if (isList(base) && isList(ours) && isList(theirs)) {
    const has = (list: readonly unknown[], item: unknown): boolean => list.some((other) => isEqual(item, other));
    return [...theirs.filter((item) => has(ours, item) || !has(base, item)), ...ours.filter((item) => !has(base, item) && !has(theirs, item))];
  }
  if (!isRecord(base) || !isRecord(ours) || !isRecord(theirs)) return ours;
  return Object.fromEntries(Object.keys({ ...ours, ...theirs }).map((name) => [name, mergeValue(base[name], ours[name], theirs[name])]));
}

/** Returns the draft that makes the same changes to the current values. */
export function rebaseDraft<Values extends object>({ base, changes }: Draft<Values>, current: Values): Draft<Values> {
  return createDraft(current, mergeValue(base, { ...base, ...changes }, current) as Values);
}
