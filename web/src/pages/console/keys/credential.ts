/** Returns the officer key in a pasted credential or recovery kit, or null. No other part of a kit may be sent. */
export function extractCredential(text: string): string | null {
  return /(?:^|officer-key:)(ko_[a-z0-9]+)(?:;|$)/i.exec(text.replace(/[\s\p{Cf}]/gu, ''))?.[1] ?? null;
}
