// The secret mail address of a space, and its allowed senders (docs/reference/kms-protocol.md#sources).

const alphabet = 'abcdefghijklmnopqrstuvwxyz234567';
const partLength = 26;
const maxSendersLength = 4096;
const senderSyntax = /^(\*|[a-z\d.!#$%&'+/=?^_`{|}~-]*@[a-z\d]+(-+[a-z\d]+)*(\.[a-z\d]+(-+[a-z\d]+)*)*)$/;

export const createSecret = (): string => Array.from(crypto.getRandomValues(new Uint8Array(partLength)), (byte) => alphabet[byte % 32]).join('');

export function formatAddress(space: string, secret: string, domain: string): string {
  const digits = (BigInt(`0x${space.replaceAll('-', '')}`) << 2n).toString(32).padStart(partLength, '0');
  return `${Array.from(digits, (digit) => alphabet[parseInt(digit, 32)]).join('')}.${secret}@${domain}`;
}

/** Reads a list as people type it or paste it from a mailer. `refused` is the first entry that is malformed or does not fit. */
export function parseSenders(typed: string): { senders: string; refused: string | undefined } {
  const withoutNames = typed.normalize('NFKC').toLowerCase().replace(/("[^"]*"\s*|(?<=^|[\s,;、])[^@<>\n,;、"]*)<([^<>]*)>/g, ' $2 ');
  const entries = [...new Set(withoutNames.split(/[\s,;、]+/).filter(Boolean).map((entry) => entry.replace(/^\*@|^(?=[^@]+\.[^@]+$)/, '@')))];
  let length = -1;
  return { senders: entries.join(' '), refused: entries.find((entry) => !senderSyntax.test(entry) || (length += entry.length + 1) > maxSendersLength) };
}
