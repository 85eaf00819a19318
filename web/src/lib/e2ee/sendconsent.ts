// The user's consent to send under weaker protection. While a reason lacks it, the client sends no
// media, chat or captions. It outlives signaling sessions, so that a rejoin does not ask again.

import type { Store } from '../store';
import type { FallbackKind } from '../wire';

/**
 * What a user can be asked to accept.
 * - `plaintext`: the meeting is not end-to-end encrypted.
 * - `uncertified`: a connector without a certificate holds the meeting's keys. The reason's ID is its
 *   kind, and an agreement lasts until the user leaves.
 */
export type ConsentTopic = 'plaintext' | 'uncertified';

/** A reason to send nothing until the user agrees. */
export interface ConsentReason {
  readonly topic: ConsentTopic;
  /** Distinguishes the reasons of one topic. */
  readonly id: string;
  /** The participant concerned; empty if there is none. */
  readonly name: string;
}

export interface ConsentState {
  /** The reasons that the user has not agreed to. Nothing is sent while there is one. */
  readonly pending: readonly ConsentReason[];
  /** The user has chosen to stay without sending. */
  readonly declined: boolean;
  /** The fallback that the user is about to cause and must confirm; empty if there is none. */
  readonly confirming: FallbackKind | '';
  /** The uncertified connector that this client adds if the user agrees. Sending goes on meanwhile. */
  readonly adding: ConsentReason | null;
  /** Why that fallback is needed, in the user's language; absent if the cause says all. */
  readonly reason?: string;
}

export interface ConsentAction { type: 'consent'; set: Partial<ConsentState> }
type ConsentStore = Pick<Store<{ readonly consent: ConsentState }, ConsentAction>, 'get' | 'dispatch'>;

export const initialConsent: ConsentState = { pending: [], declined: false, confirming: '', adding: null };

const expectedForMs = 30_000;
const plaintext: ConsentReason = { topic: 'plaintext', id: '', name: '' };
const keyOf = ({ topic, id }: ConsentReason) => `${topic} ${id}`;

export class SendConsent {
  private readonly store: ConsentStore;
  private readonly asksUser: boolean;
  private reasons: readonly ConsentReason[] = [];
  private readonly agreed = new Set<string>();
  private readonly expected = new Map<FallbackKind, number>(); // deadlines, by performance.now()
  private agreedAtJoin = false;
  private answer: ((confirmed: boolean) => void) | null = null;
  private onDecline = () => {};
  private listener = () => {};

  /** Without `asksUser`, every reason counts as agreed. */
  constructor(store: ConsentStore, asksUser: boolean) {
    this.store = store;
    this.asksUser = asksUser;
  }

  /** Reports whether a reason lacks the user's agreement. */
  get holds(): boolean {
    return this.listPending().length > 0;
  }

  /** Reports whether the user has agreed to plaintext, and to every other reason. */
  get allowsPlaintext(): boolean {
    return this.agreed.has(keyOf(plaintext)) && !this.holds;
  }

  /** Sets the function that is called, synchronously, when `holds` or `allowsPlaintext` may have changed. */
  onChange(listener: () => void): void {
    this.listener = listener;
  }

  /** Replaces the reasons of a topic. An agreement to plaintext ends when that is no longer listed. */
  require(topic: ConsentTopic, list: readonly Omit<ConsentReason, 'topic'>[]): void {
    this.replaceReasons(topic, list);
    this.publish();
  }

  /** Notes that the meeting is unencrypted for these causes, or with null that it is encrypted. */
  requirePlaintext(causes: readonly FallbackKind[] | null): void {
    this.replaceReasons('plaintext', causes ? [plaintext] : []);
    const expected = causes?.filter((cause) => performance.now() < (this.expected.get(cause) ?? 0)) ?? [];
    if (causes && (this.agreedAtJoin || expected.length > 0)) this.agreed.add(keyOf(plaintext));
    for (const cause of expected) this.expected.delete(cause);
    this.agreedAtJoin = false;
    this.publish();
  }

  /** Sets whether the user joins a room that was shown as unencrypted. It covers the first state only. */
  setAgreedAtJoin(agreed: boolean): void {
    this.agreedAtJoin = agreed;
  }

  /** Agrees to the reasons that the user was shown, as far as they still apply. */
  agree(shown: readonly ConsentReason[]): void {
    const { adding } = this.store.get().consent;
    const current = new Set([...this.reasons, ...(adding ? [adding] : [])].map(keyOf));
    for (const key of shown.map(keyOf)) if (current.has(key)) this.agreed.add(key);
    if (adding && this.hasAgreed(adding)) this.endAsking();
    this.publish();
  }

  hasAgreed(reason: ConsentReason): boolean {
    return !this.asksUser || this.agreed.has(keyOf(reason));
  }

  /** Asks whether to add a connector, unless such a question is open. The answer is `agree` or `declineAdding`. */
  askToAdd(reason: ConsentReason, onDecline: () => void): void {
    this.onDecline = onDecline;
    if (!this.store.get().consent.adding) this.store.dispatch({ type: 'consent', set: { adding: reason } });
  }

  declineAdding(): void {
    if (this.store.get().consent.adding) this.onDecline();
  }

  /** Closes the question of `askToAdd`. */
  endAsking(): void {
    if (this.store.get().consent.adding) this.store.dispatch({ type: 'consent', set: { adding: null } });
  }

  /** Closes the question, or opens it again. Nothing is sent in either case. */
  setDeclined(declined: boolean): void {
    this.store.dispatch({ type: 'consent', set: { declined: declined && this.holds } });
  }

  /** Agrees in advance to the next fallback that names a cause which the user is bringing about. */
  expectFallback(cause: FallbackKind, lifetimeMs = expectedForMs): void {
    this.expected.set(cause, performance.now() + lifetimeMs);
  }

  /** Withdraws that agreement, because the user's request has failed. */
  cancelFallback(cause: FallbackKind): void {
    this.expected.delete(cause);
  }

  /** Asks the user before an action that causes a fallback. After a yes, that fallback does not ask again. */
  async confirmFallback(cause: FallbackKind, lifetimeMs = expectedForMs, reason = ''): Promise<boolean> {
    this.answerConfirmation(false);
    if (!this.asksUser || this.agreed.has(keyOf(plaintext))) return true;
    this.store.dispatch({ type: 'consent', set: { confirming: cause, reason } });
    if (!await new Promise<boolean>((resolve) => { this.answer = resolve; })) return false;
    this.agree([plaintext]);
    this.expectFallback(cause, lifetimeMs);
    return true;
  }

  answerConfirmation(confirmed: boolean): void {
    if (!this.answer) return;
    this.answer(confirmed);
    this.answer = null;
    this.store.dispatch({ type: 'consent', set: { confirming: '' } });
  }

  /** Forgets every reason and agreement, when the user leaves. */
  reset(): void {
    this.answerConfirmation(false);
    this.endAsking();
    this.reasons = [];
    this.agreed.clear();
    this.expected.clear();
    this.agreedAtJoin = false;
    this.publish();
  }

  private replaceReasons(topic: ConsentTopic, list: readonly Omit<ConsentReason, 'topic'>[]): void {
    this.reasons = [...this.reasons.filter((reason) => reason.topic !== topic), ...list.map(({ id, name }) => ({ topic, id, name }))];
    const current = new Set(this.reasons.map(keyOf));
    if (!current.has(keyOf(plaintext))) this.agreed.delete(keyOf(plaintext));
    if (!this.asksUser) for (const key of current) this.agreed.add(key);
  }

  private listPending(): ConsentReason[] {
    return this.reasons.filter((reason) => !this.agreed.has(keyOf(reason)));
  }

  private publish(): void {
    const { consent } = this.store.get();
    const before = new Set(consent.pending.map(keyOf));
    const pending = this.listPending();
    const added = pending.some((reason) => !before.has(keyOf(reason)));
    if (added || pending.length !== before.size) {
      this.store.dispatch({ type: 'consent', set: { pending, declined: consent.declined && !added && pending.length > 0 } });
    }
    this.listener();
  }
}
