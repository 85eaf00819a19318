// A sign-in that takes several requests. It lives in the worker and owns the new device key. The page
// cannot call it, because its responses contain tokens.

import { Failure } from '../api';
import type { Identity } from '../schema';
import { newDevice } from './device';
import type { Device } from './device';
import type { Grant, Request } from './identity';
import type { Vault } from './vault';
import { pendingRecords } from './vaultrecords';

export type FactorMethod = SecondFactorStep['methods'][number];

/** The service asks for a second factor. With `enroll`, the account has none and must add one. */
export type SecondFactorStep = Identity['SecondFactorStep'];

/**
 * The result of a step, for the page. Without `secondFactor` and `recoveryCodes`, the user is signed in.
 * Recovery codes are shown once, and `finish` then signs the user in.
 */
export type SignInProgress = Omit<Identity['SignInStep'], 'session'>;

/** How many tabs can be at an identity provider at once. */
const maxStoredKeys = 20;

export interface SignInHost {
  readonly vault: Vault;
  readonly deviceName: string;
  request<T>(method: string, path: string, request: Request): Promise<T>;
  /** Runs work while no other tab runs any. */
  alone(work: () => Promise<void>): Promise<void>;
  /** Stores the session and tells the page. */
  openSession(grant: Grant, device: Device): Promise<void>;
}

export class PendingSignIn {
  readonly host: SignInHost;
  private device: Device | null = null;
  private reserved: Device | null = null;
  private withheld: Grant | null = null; // until the user has saved the recovery codes

  constructor(host: SignInHost) {
    this.host = host;
  }

  get deviceName(): string {
    return this.host.deviceName;
  }

  /** Returns the key of the next sign-in. Confirming that sign-in also confirms a password that the key has set. */
  async reserveKey(): Promise<Device> {
    this.reserved ??= await newDevice();
    return this.reserved;
  }

  /** Creates the device key of a new sign-in. */
  async start(): Promise<void> {
    this.withheld = null;
    this.device = this.reserved ?? await newDevice();
  }

  /** Stores that key for a flow, so that it survives the navigation to an identity provider. */
  storeKey(flow: string): Promise<void> {
    const { vault } = this.host;
    return this.host.alone(async () => vault.put('flowKeys', [...await vault.get('flowKeys') ?? [], { flow, device: this.device! }].slice(-maxStoredKeys)));
  }

  /** Continues the sign-in of a flow. */
  async loadKey(flow: string): Promise<void> {
    const { vault } = this.host;
    this.device = (await vault.get('flowKeys'))?.find((key) => key.flow === flow)?.device ?? await vault.get('signIn') ?? null;
  }

  /** Posts a request with a proof of that key. `once` forbids sending it again if the response is lost. */
  async post<T>(path: string, body: object, once = false): Promise<T> {
    if (!this.device) throw new Failure('flow_expired');
    return this.host.request<T>('POST', path, { body, device: this.device, once });
  }

  /** Posts a request whose response is a SignInStep, and signs in if that has a session. */
  async step(path: string, body: object, once = true): Promise<SignInProgress> {
    const { session, ...progress } = await this.post<Identity['SignInStep']>(path, body, once);
    this.withheld = session ?? null;
    if (!progress.recoveryCodes) await this.finish();
    return progress;
  }

  /** Opens the session that the last step has returned, if any. */
  async finish(): Promise<void> {
    const { withheld, device } = this;
    if (!withheld || !device) return;
    this.withheld = this.device = this.reserved = null;
    for (const name of pendingRecords) await this.host.vault.delete(name);
    await this.host.openSession(withheld, device);
  }
}
