// The worker's part of single sign-on: the requests that the device key signs. This module imports
// only types, so that it loads on demand without splitting the worker.

import type { Identity } from '../schema';
import type { PendingSignIn, SignInProgress } from './pending';
import type { Kept } from './vaultrecords';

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

  async beginRenewal(origin: string): Promise<SsoFlow> {
    const { grant, device } = await this.readSession();
    return this.pending.host.request('POST', '/v1/sso/flows', { body: { renew: grant.device.id, origin }, device });
  }

  async submitRenewal(parts: readonly SsoResponse[], last: SsoResponse): Promise<void> {
    const { host } = this.pending;
    const { device } = await this.readSession();
    await Promise.all(parts.map((body) => host.request('POST', '/v1/sso/parts', { body, device })));
    await host.request('POST', '/v1/sso/responses', { body: last, device, once: true });
  }

  private async readSession(): Promise<Kept> {
    const session = await this.pending.host.vault.get('session');
    if (!session) throw new Error('the session has ended');
    return session;
  }
}
