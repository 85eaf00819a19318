import type { ComponentClass, FunctionComponent } from 'preact';
import { memo } from '../../ui/components/memo';

const isRecord = (value: unknown): value is Record<string, unknown> => value instanceof Object && Object.getPrototypeOf(value) === Object.prototype;

/** Compares arrays, plain objects and dates by content, and everything else by identity. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item, i) => isEqual(item, b[i]));
  if (a instanceof Date && b instanceof Date) return Object.is(a.getTime(), b.getTime());
  if (!isRecord(a) || !isRecord(b)) return false;
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => key in b && isEqual(a[key], b[key]));
}

/** Like `memo`, but compares the props by content. They cannot include elements. */
export function memoByContent<Props extends object>(component: FunctionComponent<Props>): ComponentClass<Props> {
  return memo(component, isEqual);
}
