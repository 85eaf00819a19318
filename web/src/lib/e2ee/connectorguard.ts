// Acts on the certifications of a meeting's connectors: decides whether this client adds one, whether
// it may send while one holds the keys, and which one may be given a secret.

import type { Bytes } from '../account/bytes';
import { Failure } from '../api';
import { Certifications } from './certifications';
import { sealSecret } from './connectorcert';
import type { IdentityProvider } from './identities';
import type { Epoch } from './membership';
import type { LeafIdentity } from './mls';
import type { ConsentReason, SendConsent } from './sendconsent';
import { connectorKind } from './status';
import type { Alarm, GroupMember } from './status';

/** How long an uncertified connector waits for the host's answer. */
const answerTimeoutMs = 60_000;
/** How long the verification of a certificate is repeated before the host is asked. */
const verificationTimeoutMs = 20_000;

export interface GuardHooks {
  readonly identity: IdentityProvider;
  readonly sendConsent: SendConsent;
  alarm(alarm: Alarm): void;
  changed(): void;
  /** Asks the node to remove a participant. */
  remove(participant: string): void;
  /** Runs `work` with the current epoch, after the events so far. */
  withEpoch<T>(work: (epoch: Epoch) => Promise<T>): Promise<T>;
}

const stateOf = (member: GroupMember) => member.connector?.certification?.state;

// One agreement covers a kind for the rest of the meeting.
const reasonFor = (member: GroupMember): ConsentReason => ({ topic: 'uncertified', id: connectorKind(member) ?? '', name: member.name });

export class ConnectorGuard {
  readonly certifications: Certifications;
  private readonly self: string;
  private readonly hooks: GuardHooks;
  private readonly waiting = new Map<string, ReturnType<typeof setTimeout>>(); // for the host's answer, by participant
  private readonly unverifiedSince = new Map<string, number>(); // by participant
  private readonly declined = new Set<string>();
  private forged = new Set<string>(); // the key holders that an alarm has named
  private requiredKinds: string | null = null;

  constructor(room: string, self: string, hooks: GuardHooks) {
    this.self = self;
    this.hooks = hooks;
    this.certifications = new Certifications(hooks.identity, room, hooks.changed);
  }

  /** Reports whether a connector that the user has asked for may be added now. */
  async mayAdd(applicant: GroupMember, leaf: LeafIdentity): Promise<boolean> {
    await this.certifications.verify([leaf], false);
    const { participant, name } = applicant;
    const state = stateOf(this.certifications.describe(applicant));
    if (state === 'invalid') this.hooks.alarm({ kind: 'certificate', name });
    if (state === 'invalid' || this.declined.has(participant)) {
      this.stopWaiting(participant);
      return false;
    }
    if (state !== 'uncertified' || this.hooks.sendConsent.hasAgreed(reasonFor(applicant))) {
      this.stopWaiting(participant);
      return true;
    }
    if (this.certifications.isUnverified(applicant)) {
      const since = this.unverifiedSince.get(participant) ?? performance.now();
      this.unverifiedSince.set(participant, since);
      if (performance.now() - since < verificationTimeoutMs) return false;
    }
    if (!this.waiting.has(participant)) this.waiting.set(participant, setTimeout(() => this.decline(participant), answerTimeoutMs));
    this.hooks.sendConsent.askToAdd(reasonFor(applicant), () => [...this.waiting.keys()].forEach((id) => this.decline(id)));
    return false;
  }

  /** Reports whether the node should offer a refused participant again, because the user or the identity service has yet to answer. */
  isDeferred(participant: string): boolean {
    return this.waiting.has(participant) || this.unverifiedSince.has(participant);
  }

  /** Call when a participant has left. */
  stopWaiting(participant: string): void {
    this.unverifiedSince.delete(participant);
    clearTimeout(this.waiting.get(participant));
    if (this.waiting.delete(participant) && this.waiting.size === 0) this.hooks.sendConsent.endAsking();
  }

  /** Takes the described key holders, asks for consent to the uncertified ones, and reports whether one is forged. */
  review(keyHolders: readonly GroupMember[]): boolean {
    const forged = keyHolders.filter((member) => stateOf(member) === 'invalid');
    const known = this.forged;
    this.forged = new Set(forged.map((member) => member.participant));
    for (const { participant, name } of forged) if (!known.has(participant)) this.hooks.alarm({ kind: 'certificate', name });
    const reasons = new Map(keyHolders.filter((member) => stateOf(member) === 'uncertified').map(reasonFor).map((reason) => [reason.id, reason]));
    const kinds = [...reasons.keys()].join();
    if (kinds !== this.requiredKinds) {
      this.requiredKinds = kinds;
      this.hooks.sendConsent.require('uncertified', [...reasons.values()]);
    }
    return forged.length > 0;
  }

  /**
   * Encrypts a secret to a connector, signed by this client's leaf. Rejects with `connector_uncertified`
   * unless the member is certified and this client admitted it.
   */
  seal(participant: string, purpose: string, secret: Uint8Array): Promise<Bytes> {
    return this.hooks.withEpoch(async ({ members, mls }) => {
      const member = [...members.values()].find((m) => m.participant === participant && m.connector?.admittedBy === this.self);
      const proof = member && this.certifications.findProof(member);
      if (!proof) throw new Failure('connector_uncertified');
      return sealSecret(proof, purpose, secret, (message) => mls.sign(message));
    });
  }

  close(): void {
    this.certifications.close();
    for (const participant of this.waiting.keys()) this.stopWaiting(participant);
  }

  private decline(participant: string): void {
    this.stopWaiting(participant);
    this.declined.add(participant);
    this.hooks.remove(participant);
  }
}
