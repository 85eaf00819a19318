// The worker's part of single sign-on: the requests that the new device key signs.

import type { Identity } from '../schema';
import type { PendingSignIn, SignInProgress } from './pending';

export type SsoFlow = Identity['SSOFlow'];
export type SsoResponse = Identity['SSOResponse'];
export type ProviderChoice = { readonly email: string } | { readonly provider: string };

export class SsoService {
  private readonly pending: PendingSignIn;

  constructor(pending: PendingSignIn) {
    this.pending = pending;
  }

  async begin(choice: ProviderChoice, origin: string): Promise<SsoFlow> {
    await this.pending.start();
    const started = await this.pending.post<SsoFlow>('/v1/sso/flows', { ...choice, origin, deviceName: this.pending.deviceName });
    await this.pending.storeKey(started.flow);
    return started;
  }

  async uploadPart(part: SsoResponse): Promise<void> {
    await this.pending.loadKey(part.flow);
    return this.pending.post('/v1/sso/parts', part);
  }

  async submit(last: SsoResponse): Promise<SignInProgress> {
    await this.pending.loadKey(last.flow);
    return this.pending.step('/v1/sso/responses', last);
  }
}
