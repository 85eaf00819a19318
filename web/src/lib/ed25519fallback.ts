// Ed25519 in JavaScript.

import { keygenAsync, signAsync, verifyAsync } from '@noble/ed25519';

export const ed25519 = {
  async keygen(): Promise<{ publicKey: Uint8Array; signKey: Uint8Array }> {
    const { publicKey, secretKey } = await keygenAsync();
    return { publicKey, signKey: secretKey };
  },
  sign: (signKey: Uint8Array, message: Uint8Array): Promise<Uint8Array> => signAsync(message, signKey),
  // The library's default accepts encodings that RFC 8032 §5.1.3 refuses.
  verify: (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean> => verifyAsync(signature, message, publicKey, { zip215: false }),
};
