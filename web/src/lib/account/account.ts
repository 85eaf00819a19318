// The account as the page has it: the state that the worker tells, and the methods
// of the worker as if they were here. No secret comes this far.

import { remoteAppliance } from '../appliance';
import { Failure, convertRefusal } from '../api';
import { createStore } from '../store';
import type { Store } from '../store';
import { nobody } from './accountstate';
import type { AccountState, Agent } from './agent';
import { isCovered } from './applock';
import { followEnrollmentToken, forgetLinkToken } from './enrollment';
import type { Feature } from './identity';
import { activityIntervalMs, onUserActivity } from './idle';
import type { Kms } from './kms';
import { eraseSiteData, followWipes } from './sitedata';
import type { AgentCall, KmsCall, Question, Said } from './worker';

type Remote<T, K extends keyof T> = { readonly [M in K]: T[M] };

const noWorker = () => new Failure('internal', 'no worker');

/** Reports whether it is known who is signed in, if anybody. Unlike `settled`, it does not depend on the network. */
export function isUserKnown({ restored = false, user, service }: AccountState): boolean {
  return restored || user !== null || service !== 'unknown';
}

export class Account {
  readonly store: Store<AccountState, AccountState> = createStore<AccountState, AccountState>(nobody, (_, now) => now);
  /** What a person can do with an account. */
  readonly do: Remote<Agent, AgentCall> = this.remote<Agent, AgentCall>('agent');
  /** The client of the key service. */
  readonly keys: Remote<Kms, KmsCall> = this.remote<Kms, KmsCall>('kms');
  private readonly worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module', name: remoteAppliance() });
  private readonly waiting = new Map<number, { resolve: (result: unknown) => void; reject: (e: Failure) => void }>();
  private readonly reloadTabs = followWipes();
  private asked = 0;
  private told = 0;
  private missing = false; // the worker

  constructor() {
    this.worker.onmessage = ({ data }: MessageEvent<Said>) => this.heard(data);
    this.worker.onerror = () => { if (this.state.service === 'unknown') this.miss(); };
    document.addEventListener('visibilitychange', () => { if (document.visibilityState === 'visible') this.do.check().catch(() => undefined); });
    onUserActivity(() => this.active());
    followEnrollmentToken((token) => this.worker.postMessage(token));
  }

  get state(): AccountState {
    return this.store.get();
  }

  /** Once it is known who is signed in, if anybody. */
  settled(): Promise<AccountState> {
    return this.waitFor(({ service, user }) => service !== 'unknown' || user !== null);
  }

  /** Resolves once it is known that the application is not locked. */
  unlocked(): Promise<AccountState> {
    return this.waitFor((state) => isUserKnown(state) && !isCovered(state.lock));
  }

  private waitFor(isMet: (state: AccountState) => boolean): Promise<AccountState> {
    return new Promise((resolve) => {
      if (isMet(this.state)) return resolve(this.state);
      const stop = this.store.subscribe((state) => {
        if (!isMet(state)) return;
        stop();
        resolve(state);
      });
    });
  }

  /** The person has done something, or is in a meeting. */
  active(): void {
    const now = Date.now();
    if (!this.state.user || now - this.told < activityIntervalMs) return;
    this.told = now;
    void this.do.active();
  }

  /** Reports whether the UI should offer a feature. The servers enforce the switches. */
  allows(feature: Feature): boolean {
    return !this.state.disabledFeatures?.includes(feature);
  }

  /** The methods of one of the worker's services. */
  remote<T, K extends keyof T>(of: Question['of']): Remote<T, K> {
    return new Proxy({}, { get: (_, method) => (...args: unknown[]) => this.ask(of, String(method), args) }) as Remote<T, K>;
  }

  private ask(of: Question['of'], method: Question['method'], args: readonly unknown[]): Promise<unknown> {
    if (this.missing) return Promise.reject(noWorker());
    return new Promise((resolve, reject) => {
      const id = ++this.asked;
      this.waiting.set(id, { resolve, reject });
      this.worker.postMessage({ id, of, method, args } satisfies Question);
    });
  }

  // The script did not load, or the browser has no module workers: everybody is a guest.
  private miss(): void {
    this.missing = true;
    for (const { reject } of this.waiting.values()) reject(noWorker());
    this.waiting.clear();
    this.store.dispatch({ ...nobody, service: 'none' });
  }

  private heard(said: Said): void {
    if ('refused' in said) return forgetLinkToken(said.refused);
    if ('state' in said) return this.store.dispatch(said.state);
    if ('erase' in said) return void eraseSiteData().then(() => true, () => false).then((erased) => said.erase.postMessage(erased));
    if ('wiped' in said) return this.reloadTabs();
    const waiting = this.waiting.get(said.id);
    this.waiting.delete(said.id);
    if ('result' in said) waiting?.resolve(said.result);
    else waiting?.reject(convertRefusal(said.failure));
  }
}
