// Nicknames of devices (docs/reference/identity-api.md#device-nicknames). Each is encrypted under a new
// unbound key, which the KMS releases only to its creator, and to no service.

import { Failure } from '../api';
import type { Identity } from '../schema';
import type { Account } from './account';
import { concat, fromBase64, malformed, toBase64, utf8 } from './bytes';
import type { Bytes } from './bytes';

/** In UTF-16 code units. */
export const maxNicknameLength = 64;
const paddedBytes = 3 * maxNicknameLength;
const version = 1;
const nonceBytes = 12;

const describeCipher = (device: string, iv: Bytes): AesGcmParams => ({ name: 'AES-GCM', iv, additionalData: utf8(`sotto device nickname 1 ${device}`) });

async function decryptNickname(account: Account, device: string, stored: Identity['DeviceNickname']): Promise<string> {
  const { key, resourceUri } = await account.keys.key(stored.key);
  const data = fromBase64(stored.data);
  if (!key || resourceUri || data[0] !== version) throw malformed(); // other members have a bound key
  const padded = await crypto.subtle.decrypt(describeCipher(device, data.slice(1, 1 + nonceBytes)), key, data.slice(1 + nonceBytes));
  return new TextDecoder().decode(padded).trimEnd();
}

/** Returns the nicknames by device ID, with null for one that cannot be decrypted. */
export async function fetchNicknames(account: Account): Promise<Map<string, string | null>> {
  const { nicknames } = await account.do.callIdentity('GET', '/v1/me/device-nicknames') as Identity['DeviceNicknames'];
  return new Map(await Promise.all(Object.entries(nicknames).map(async ([device, stored]) => [device, await decryptNickname(account, device, stored).catch(() => null)] as const)));
}

/** An empty text removes the nickname. */
export async function saveNickname(account: Account, device: string, text: string): Promise<void> {
  const [path, nickname] = [`/v1/devices/${encodeURIComponent(device)}/nickname`, text.trim()];
  if (!nickname) return void await account.do.callIdentity('DELETE', path);
  if (nickname.length > maxNicknameLength) throw new Failure('too_large', `a nickname has at most ${maxNicknameLength} characters`);
  const [created] = await account.keys.createKeys(1);
  if (!created?.key) throw malformed();
  const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const ciphertext = await crypto.subtle.encrypt(describeCipher(device, nonce), created.key, utf8(nickname.padEnd(paddedBytes)).slice(0, paddedBytes));
  await account.do.callIdentity('PUT', path, { key: created.uri, data: toBase64(concat(Uint8Array.of(version), nonce, new Uint8Array(ciphertext))) });
}
