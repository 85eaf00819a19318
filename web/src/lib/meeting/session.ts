// The state machine of a client's stay in a meeting, shared by the page, the SDK and the telephone.
//
//   idle ─▶ joining ─▶ joined ─▶ ending
//            ▲  ▼       ▲  ▼
//           waiting ◀▶ rejoining
//
// `leave` leads from any phase to idle, and `end` to ended. Both abort the one AbortSignal that the
// current attempts, delays, knock and connection share, and so does a rejoin. Whatever arrives for
// an aborted signal changes nothing.

import { Failure, failureOf } from '../api';
import { sleep, untilAborted } from '../signals';
import { trace } from '../trace';
import { decideRetry, noRetries, slowLinkTimeoutMs } from './retrypolicy';
import type { JoinMode, Outcome, RetryHistory } from './retrypolicy';
import type { Action } from './state';

/**
 * `waiting` is the lobby. While `ending`, the user has left, and the connection stays only to
 * deliver what is queued. `ended` means that the server or a failure has ended the stay.
 */
export type Phase = 'idle' | 'joining' | 'waiting' | 'joined' | 'rejoining' | 'ending' | 'ended';

/** What a closing connection tells the server: that it leaves, that it expects to return, or nothing. */
export type Departure = 'leave' | 'return' | 'silent';

/** The reason of an aborted signal. */
export class Cancellation extends Failure {
  readonly departure: Departure;

  constructor(departure: Departure) {
    super('interrupted');
    this.departure = departure;
  }
}

export interface JoinAttempt {
  /** Stays in force after the join: the connection closes when it is aborted. */
  readonly signal: AbortSignal;
  readonly isRejoin: boolean;
  /** The rejoin token with which the lobby has ended, which may be ''. Undefined without a wait. */
  readonly admission: string | undefined;
  /** Set after a timeout. */
  readonly openTimeoutMs: number | undefined;
  /** Reports that the server has admitted the client, before any event is handled. */
  accept(): void;
}

export interface SessionHooks {
  /** Makes one attempt, which either calls `accept` or rejects. */
  connect(attempt: JoinAttempt): Promise<void>;
  /** Waits in the lobby, and resolves to a rejoin token. */
  knock(signal: AbortSignal): Promise<string>;
  dispatch(action: Action): void;
  rejoined(): void;
  ended(outcome: Outcome): void;
}

export class Session {
  private readonly hooks: SessionHooks;
  private readonly random: () => number;
  private current: Phase = 'idle';
  private controller = new AbortController();

  constructor(hooks: SessionHooks, random: () => number = Math.random) {
    this.hooks = hooks;
    this.random = random;
  }

  get phase(): Phase {
    return this.current;
  }

  /** Resolves once joined. Rejects with the last refusal, or with `interrupted` if it is canceled. */
  async join(mode: Exclude<JoinMode, 'rejoin'>): Promise<void> {
    const signal = this.restart('joining', 'leave');
    await this.connect(mode, noRetries, signal);
  }

  /** Replaces a connection that is lost, after a delay. `isRestarting`: the server has announced that it stops. */
  rejoin(delayMs: number, isRestarting = false): void {
    if (this.current === 'ending') this.restart('ending', 'leave');
    if (this.current !== 'joined') return;
    // Without a leave, the others would see the old participant beside the new one until it expires.
    const signal = this.restart('rejoining', isRestarting ? 'silent' : 'return');
    this.hooks.dispatch({ type: 'link', link: isRestarting ? 'closing' : 'rejoining' });
    // `connect` reports the outcome of a rejoin through the hooks.
    sleep(delayMs, signal).then(() => this.connect('rejoin', { ...noRetries, isRestarting }, signal)).catch(() => undefined);
  }

  /** Keeps a connection until `leave`, but starts no other. */
  beginLeaving(): void {
    if (this.current === 'joined') this.current = 'ending';
    else if (this.current !== 'ending') this.leave();
  }

  /** Cancels whatever is in progress. With `returning`, a meeting that this client leaves empty waits. */
  leave(returning = false): void {
    this.restart('idle', returning ? 'return' : 'leave');
  }

  /** Ends the stay for a reason other than the user's wish. */
  end(outcome: Outcome): void {
    if (this.current === 'idle' || this.current === 'ended') return;
    this.restart('ended', 'leave');
    this.hooks.ended(outcome);
  }

  /** Aborts the current signal, enters a phase, and returns the next signal. */
  private restart(phase: Phase, departure: Departure): AbortSignal {
    const { controller: previous, current } = this;
    const { signal } = this.controller = new AbortController();
    this.current = phase;
    previous.abort(new Cancellation(departure));
    if (current === 'waiting') this.hooks.dispatch({ type: 'lobby', lobby: '' });
    this.hideCountdown();
    return signal;
  }

  private async connect(mode: JoinMode, history: RetryHistory, signal: AbortSignal): Promise<void> {
    const firstAt = Date.now();
    let admission: string | undefined;
    for (let knocks = false; ;) {
      signal.throwIfAborted();
      const startedAt = Date.now();
      try {
        if (!knocks) return await this.attempt({ signal, admission, isRejoin: mode === 'rejoin', openTimeoutMs: history.timeouts > 0 ? slowLinkTimeoutMs : undefined });
        admission = await this.waitInLobby(signal);
        knocks = false;
      } catch (e) {
        signal.throwIfAborted();
        const failure = failureOf(e);
        trace(`${mode} failed`, failure.code);
        const [step, next] = decideRetry({ mode, failure, wasWaiting: knocks, attemptMs: Date.now() - startedAt, totalMs: Date.now() - firstAt }, history, this.random);
        if (history.isRestarting && !next.isRestarting) this.hooks.dispatch({ type: 'link', link: 'rejoining' });
        history = next;
        knocks = step.next === 'knock';
        // During an outage the notice stays between the attempts, so that it neither flickers nor is announced again.
        const keepsNotice = history.outageRetryMs > 0;
        if (!keepsNotice) this.hideCountdown();
        if (step.next === 'stop') {
          if (mode === 'rejoin') this.end(step.outcome);
          else this.leave();
          throw e;
        }
        if (step.next !== 'retry') continue;
        if (step.countdown) await this.countDown(step.delayMs, step.countdown === 'database', keepsNotice, signal);
        else if (step.delayMs > 0) await sleep(step.delayMs, signal); // a background tab would delay even a timer of 0
      }
    }
  }

  // The phase changes within `accept`, so that a failure right after the join already finds it joined.
  private attempt(fields: Omit<JoinAttempt, 'accept'>): Promise<void> {
    const { signal, isRejoin } = fields;
    return new Promise((resolve, reject) => {
      const accept = (): void => {
        if (signal.aborted) return;
        this.current = 'joined';
        resolve();
        this.hideCountdown();
        if (isRejoin) this.hooks.rejoined();
      };
      untilAborted(this.hooks.connect({ ...fields, accept }), signal).catch(reject);
    });
  }

  private async waitInLobby(signal: AbortSignal): Promise<string> {
    const before = this.current;
    this.current = 'waiting';
    try {
      return await untilAborted(this.hooks.knock(signal), signal);
    } finally {
      if (!signal.aborted) {
        this.current = before;
        this.hooks.dispatch({ type: 'lobby', lobby: '' });
      }
    }
  }

  private async countDown(delayMs: number, awaitsDatabase: boolean, keepsNotice: boolean, signal: AbortSignal): Promise<void> {
    const until = Date.now() + delayMs;
    for (let left = delayMs; left > 0; left = until - Date.now()) {
      this.hooks.dispatch({ type: 'retryIn', seconds: Math.ceil(left / 1000), awaitsDatabase });
      await sleep(left % 1000 || 1000, signal);
      signal.throwIfAborted();
    }
    if (!keepsNotice) this.hideCountdown();
  }

  private hideCountdown(): void {
    this.hooks.dispatch({ type: 'retryIn', seconds: 0 });
  }
}
