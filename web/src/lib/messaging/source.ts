// Sources, such as incoming webhooks, write to a space under keys of their own, which name them
// (docs/reference/kms-protocol.md#sources).

import type { Context, Plaintext } from './envelope';

const maxUsername = 80;
const maxMailAuthor = 320;

/** The creator of a key, according to the KMS. A source's `clientId` is its name, followed by a space if it is a mail address. */
export interface KeyOrigin { readonly userId?: string; readonly clientId?: string }

export const isSource = (account = ''): boolean => /^src_[a-z2-7]{16}(@|$)/.test(account);

/** A source's key protects only that source's unedited messages outside threads, and a source uses no other key. */
export function allowsKey({ sender, purpose, thread, revision }: Context, { userId }: KeyOrigin): boolean {
  return isSource(userId) ? sender === userId && purpose === 'message' && !thread && !revision : !isSource(sender);
}

/** Keeps only the text of a source's message and the files of mail, and adds the member `webhook`. */
export function restrictPlaintext(plaintext: Plaintext | null, { userId, clientId = '' }: KeyOrigin): Plaintext | null {
  if (!plaintext || !isSource(userId)) return plaintext;
  const { text, username, files } = plaintext;
  const mail = clientId.endsWith(' ');
  const claimed = typeof username === 'string' && username ? { username: Array.from(username).slice(0, mail ? maxMailAuthor : maxUsername).join('') } : {};
  return { text, ...(mail && { files }), webhook: { name: clientId.trimEnd(), ...claimed, ...(mail && { mail }) } };
}
