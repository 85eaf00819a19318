/** Drops empty strings, which the SIP API would reject as enum values or store as passwords. */
export function omitEmpty<T extends object>(values: T): { [Key in keyof T]: Exclude<T[Key], ''> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== '')) as { [Key in keyof T]: Exclude<T[Key], ''> };
}

export const namePattern = String.raw`[a-z0-9._\-]+`;
