// The accounts of XMPP contacts, which spell out their addresses (docs/reference/xmpp.md#addresses).

const suffix = '@xmpp.invalid';
const maxAccountLength = 256;

/** A gateway's report that the quoted message has not arrived. */
export interface Undelivered { readonly condition: string; readonly detail: string }

export const isXmppContact = (account: string): boolean => account.endsWith(suffix);

/** Returns the account for an address as a user has typed it, or '' if it is malformed. */
export function formatXmppAccount(typed: string): string {
  const address = typed.normalize('NFKC').trim().toLowerCase().replace(/^xmpp:|\.?(\/.*)?$/g, '');
  if (!/^[^\s\p{C}"&':<>@]+@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)*$/u.test(address)) return '';
  const escaped = encodeURIComponent(address).replace(/[!()*~]/g, (c) => `%${c.charCodeAt(0).toString(16)}`);
  const account = `x_${escaped.toLowerCase().replaceAll('%', ':')}${suffix}`;
  return account.length > maxAccountLength ? '' : account;
}

/** Returns the address of a contact's account, or ''. */
export function parseXmppAccount(account: string): string {
  try {
    const address = decodeURIComponent(account.slice(2, -suffix.length).replaceAll(':', '%'));
    return isXmppContact(account) && formatXmppAccount(address) === account ? address : '';
  } catch {
    return '';
  }
}

/** Returns the address of the user with an email address (XEP-0106). */
export function formatUserAddress(email: string, domain: string, mailDomain: string): string {
  const local = email.endsWith(`@${mailDomain}`) ? email.slice(0, -mailDomain.length - 1) : email;
  return `${local.replace(/[ "&'/:<>@\\]/g, (c) => `\\${c.charCodeAt(0).toString(16)}`)}@${domain}`;
}

export function parseUndelivered(value: unknown): Undelivered | undefined {
  const { condition, detail } = (value ?? {}) as Record<string, unknown>;
  return typeof condition === 'string' && typeof detail === 'string' ? { condition, detail } : undefined;
}
