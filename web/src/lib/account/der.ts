// Reads the DER (X.690) of certificates.

import { malformed } from './bytes';
import type { Bytes } from './bytes';

// Tags of X.690 §8.
export const tag = { boolean: 0x01, integer: 0x02, bits: 0x03, octets: 0x04, oid: 0x06, sequence: 0x30, utcTime: 0x17, time: 0x18, version: 0xa0, extensions: 0xa3, email: 0x81, dns: 0x82, uri: 0x86, address: 0x87, permitted: 0xa0, excluded: 0xa1 };

export interface Element { tag: number; whole: Bytes; content: Bytes }

/** Splits DER into its consecutive elements. */
export function elements(der: Bytes): Element[] {
  const out: Element[] = [];
  for (let at = 0; at < der.length;) {
    const start = at;
    const kind = der[at++]!;
    let length = der[at++] ?? 0x80;
    if (length >= 0x80) {
      let digits = length & 0x7f;
      if (digits < 1 || digits > 3) throw malformed();
      for (length = 0; digits > 0; digits--) length = length * 256 + (der[at++] ?? 0);
    }
    if (at + length > der.length) throw malformed();
    out.push({ tag: kind, whole: der.slice(start, at + length), content: der.slice(at, at + length) });
    at += length;
  }
  return out;
}

export function inside(e: Element | undefined, kind: number): Element[] {
  return elements(content(e, kind));
}

export function content(e: Element | undefined, kind: number): Bytes {
  if (e?.tag !== kind) throw malformed();
  return e.content;
}

/** An object identifier in dotted notation. */
export function oid(e: Element | undefined): string {
  const numbers: number[] = [];
  let n = 0;
  for (const b of content(e, tag.oid)) {
    n = n * 128 + (b & 0x7f);
    if (b < 0x80) {
      if (numbers.length === 0) numbers.push(Math.min(2, Math.floor(n / 40)), n - 40 * Math.min(2, Math.floor(n / 40)));
      else numbers.push(n);
      n = 0;
    }
  }
  return numbers.join('.');
}

export const ascii = (bytes: Bytes) => String.fromCharCode(...bytes);

export function time(e: Element | undefined): number {
  const digits = ascii(content(e, e?.tag === tag.time ? tag.time : tag.utcTime));
  const full = e?.tag === tag.time ? digits : (Number(digits.slice(0, 2)) < 50 ? '20' : '19') + digits;
  const parts = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(full)?.slice(1).map(Number);
  if (!parts) throw malformed();
  const [year = 0, month = 0, day, hour, minute, second] = parts;
  return Date.UTC(year, month - 1, day, hour, minute, second);
}

/** The value of a non-negative INTEGER. */
export function unsigned(digits: Bytes): number {
  if (digits.length === 0 || digits[0]! >= 0x80) throw malformed();
  return digits.reduce((n, b) => n * 256 + b, 0);
}
