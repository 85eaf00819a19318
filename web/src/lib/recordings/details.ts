// Encrypts the title and the file key of a recording under a KMS key
// (docs/reference/recording-format.md#details).

import { Reader, base64url, concat, fromBase64, integer, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import type { Key, Kms } from '../account/kms';
import { Failure } from '../api';

export const maxTitleLength = 200;
const fileKeyBytes = 32;
const nonceBytes = 12;
const paddingBlock = 128;

/** What only the owner, and the accounts with which the recording is shared, can read. */
export interface Details {
  /** Empty if the meeting had none. */
  readonly title: string;
  /** In Unix milliseconds. */
  readonly created: number;
  readonly fileKey: Bytes;
}

export interface SealedDetails {
  /** The URI of the KMS key. */
  readonly key: string;
  readonly data: string;
}

/** Names a recording: the UUID of its KMS resource, and the ID of its owner. */
export interface Identity { readonly id: string; readonly owner: string }

export const createFileKey = (): Bytes => crypto.getRandomValues(new Uint8Array(fileKeyBytes));

/** Returns the ID of a user of the KMS that a URI names. The ID of another organization's user keeps its domain. */
export function stripDomain(user: string, uri: string): string {
  const suffix = `@${uri.split('/')[2]}`;
  return user.endsWith(suffix) ? user.slice(0, -suffix.length) : user;
}

/** Returns the key only if the KMS says that the owner has made it for this recording's resource. */
function checkKey({ key, uri, userId = '', resourceUri = '' }: Key, { id, owner }: Identity): CryptoKey {
  if (!key || !resourceUri.endsWith(`/resources/${id}`) || stripDomain(userId, uri) !== owner) throw new Failure('recording_damaged', 'the key is not that of this recording');
  return key;
}

const encodeContext = ({ id, owner }: Identity): Bytes =>
  concat(...['sotto recording 1 details', id, owner].map(utf8).flatMap((field) => [integer(field.length, 4), field]));

export async function sealDetails(key: Key, recording: Identity, { title, created, fileKey }: Details): Promise<SealedDetails> {
  const text = utf8([...title].slice(0, maxTitleLength).join(''));
  const head = concat(fileKey, integer(created, 8), integer(text.length, 2), text);
  const plaintext = concat(head, new Uint8Array((paddingBlock - head.length % paddingBlock) % paddingBlock));
  const iv = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const sealed = await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: encodeContext(recording) }, checkKey(key, recording), plaintext);
  return { key: key.uri, data: base64url(concat(iv, new Uint8Array(sealed))) };
}

/** Fails with `recording_damaged` unless the details are those of this recording. */
export async function openDetails(kms: Pick<Kms, 'key'>, recording: Identity, sealed: SealedDetails): Promise<Details> {
  // Without its host, the URI names a key of the own KMS. Another KMS could state any creator.
  const path = /^kms:\/\/[^/]+(\/keys\/[0-9a-f-]{36})$/.exec(sealed.key)?.[1];
  if (!path) throw new Failure('recording_damaged', 'malformed key URI');
  const key = checkKey(await kms.key(path), recording);
  try {
    const data = fromBase64(sealed.data);
    const parameters = { name: 'AES-GCM', iv: data.subarray(0, nonceBytes), additionalData: encodeContext(recording) };
    const fields = new Reader(new Uint8Array(await crypto.subtle.decrypt(parameters, key, data.subarray(nonceBytes))));
    return { fileKey: fields.take(fileKeyBytes), created: fields.integer(8), title: new TextDecoder().decode(fields.bytes16()) };
  } catch {
    throw new Failure('recording_damaged', 'the details fail authentication');
  }
}
