// The SDK's identity provider: it verifies other members, and has no account to prove.

import { fetchIssuer } from '../../src/account/issuer';
import { offered } from '../../src/account/trust';
import { Failure } from '../../src/api';
import type { IdentityProvider } from '../../src/e2ee/identities';

export function guestIdentity(server: string, expected: string): IdentityProvider {
  const { origin } = new URL(server);
  return {
    prove: async () => null,
    async fetchIssuer() {
      const known = await offered((path, init) => fetch(origin + String(path), init));
      if (!known) throw new Failure('no_accounts');
      return fetchIssuer({ known, pinned: false, expected, origin });
    },
  };
}
