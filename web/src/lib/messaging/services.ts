// The parts of a client that its spaces use.

import type { Backend } from './backend';
import type { Transport } from './transport';

export interface Services {
  readonly backend: Backend;
  readonly transport: Transport;
  /** Reports that the client's state has changed. */
  changed(): void;
}
