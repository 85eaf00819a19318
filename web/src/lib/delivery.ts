// Bounds the time for which a client that is closing delivers its queued messages.

import { Failure } from './api';

const deliveryMs = 5000;

/** Settles as the delivery does, or rejects with `timeout` after 5 seconds. */
export function withinDeliveryTime(delivery: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Failure('timeout', 'the queued messages were not delivered within 5 seconds')), deliveryMs);
    void delivery.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}
