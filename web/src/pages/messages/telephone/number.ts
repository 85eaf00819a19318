// Reads what a user has typed or pasted into the dial pad.

export interface DialString {
  readonly number: string;
  /** What follows the first comma, including it. It is sent after the answer, and is not stored. */
  readonly keys: string;
}

const maxKeys = 64;

/** Adds the prefix that withholds the caller ID. The call history keeps it, so it also applies to a redial. */
export function withholdNumber(text: string, emergencyPattern = '^(?:112|911)$'): string {
  const { number, keys } = parseDialString(text);
  return /^\+?\d[\d#]*$/.test(number) && !new RegExp(emergencyPattern).test(number) ? `*67${number}${keys}` : text;
}

/** Removes formatting from a number. Any other text, such as a SIP address, is left to the gateway. */
export function parseDialString(text: string): DialString {
  const plain = text.normalize('NFKC').replace(/\p{Cf}/gu, '').trim().replace(/^tel:/i, '').replace(/、|;ext=/gi, ',');
  const comma = plain.includes(',') ? plain.indexOf(',') : plain.length;
  const target = plain.slice(0, comma).trim();
  const digits = target.replace(/^(\+[\d\s]+)\(0\)/, '$1').replace(/[\s()./\p{Pd}−ー]/gu, '');
  return { number: /^(?:\*67|#31#)?\+?[\d*#]+$/.test(digits) ? digits : target, keys: plain.slice(comma).replace(/[^\d*#,]/g, '').slice(0, maxKeys) };
}
