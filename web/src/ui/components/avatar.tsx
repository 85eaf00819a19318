import type { VNode } from 'preact';

export function initials(name: string): string {
  const words = name.trim().split(/\s+/).filter(Boolean);
  const first = [...(words[0] ?? '')][0] ?? '';
  const last = words.length > 1 ? ([...(words[words.length - 1] ?? '')][0] ?? '') : '';
  // Alphabetic names get two letters, and names in other scripts one character.
  const alphabet = /\p{Script=Latin}|\p{Script=Cyrillic}|\p{Script=Greek}/u;
  return (alphabet.test(first) && alphabet.test(last) ? first + last : first).toUpperCase();
}

/** Returns one of twelve hues, from the FNV-1a hash of a name. */
export function hue(name: string): number {
  let sum = 0x811c9dc5;
  for (const c of name) sum = Math.imul(sum ^ (c.codePointAt(0) ?? 0), 0x01000193);
  sum ^= sum >>> 15; // similar names differ in the low bits only
  return ((sum >>> 0) % 12) * 30;
}

export function Avatar({ name }: { name: string }): VNode {
  return <span class="avatar" aria-hidden="true" style={{ '--hue': String(hue(name)) }}>{initials(name)}</span>;
}
