// The Web Push subscription of this device (docs/reference/messaging-api.md#web-push).

import { fromBase64 } from '../account/bytes';
import { Failure } from '../api';
import type { Messaging } from '../schema';
import { hasCode } from './transport';
import type { Transport } from './transport';

/** Makes the appliance notify a service worker of new messages. */
export class Push {
  private readonly transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.transport = transport;
  }

  /** Subscribes, or renews the subscription, which lasts for 30 days. Fails with `no_push` if the server has Web Push disabled. */
  async subscribe({ pushManager }: ServiceWorkerRegistration): Promise<void> {
    const { key } = await this.transport.call<Messaging['PushService']>('GET', '/push').catch((e: unknown) => { throw hasCode(e, 'not_found') ? new Failure('no_push') : e; });
    const applicationServerKey = fromBase64(key);
    let subscription: PushSubscription;
    try {
      const existing = await pushManager.getSubscription();
      const existingKey = new Uint8Array(existing?.options.applicationServerKey ?? new ArrayBuffer(0));
      if (existing && existingKey.join() !== applicationServerKey.join()) await existing.unsubscribe(); // the appliance has a new seed
      subscription = await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey });
    } catch (e) {
      throw new Failure('push_failed', String(e));
    }
    const { endpoint, keys } = subscription.toJSON();
    await this.transport.call('PUT', '/push/subscription', { endpoint, keys });
  }

  /** Ends the notifications of this device. Signing out does so too. */
  async unsubscribe(): Promise<void> {
    await this.transport.call('DELETE', '/push/subscription').catch((e: unknown) => { if (!hasCode(e, 'not_found')) throw e; });
  }
}
