// The user's consent to the connectors of telephones (docs/reference/e2ee-protocol.md#telephones).

import { ConnectorConsent } from './connectors';
import type { ConnectorKind, GroupMember } from './status';

/** How long after the user's action the node may name the telephone's connector. */
export const consentLifetimeMs = { admit: 60_000, dial: 180_000 } as const;

/** One consent for each knock that the user admitted and each call that the user placed. */
export class TelephoneConsents {
  private readonly self: string;
  private readonly consents = new Map<string, ConnectorConsent>();
  /** The signature keys of the telephones that this client has added. Only a call's gateways have its key. */
  private readonly resumableUntil = new Map<string, number>();

  constructor(self: string) {
    this.self = self;
  }

  /** `kind` is what the user was shown: a host who admits an encoder has not agreed to a telephone. */
  grant(admission: string, now: number, lifetimeMs: number, kind: ConnectorKind = 'telephone'): void {
    if (this.consents.has(admission)) return; // a second click must not admit a second connector
    const consent = new ConnectorConsent(this.self, kind);
    consent.grant(now, lifetimeMs);
    this.consents.set(admission, consent);
  }

  /** The request or the call has failed. */
  cancel(admission: string): void {
    if (this.consents.get(admission)?.isClaimed === false) this.consents.delete(admission);
  }

  noteLeft(participant: string): void {
    for (const consent of this.consents.values()) consent.noteLeft(participant);
  }

  /** Takes the members of each epoch. A call may return in a new session shortly after it has left the group. */
  noteEpoch(members: Iterable<GroupMember>, now: number): void {
    for (const [key, until] of this.resumableUntil) this.resumableUntil.set(key, Math.min(until, now + consentLifetimeMs.admit));
    for (const { connector } of members) if (connector?.kind === 'telephone' && connector.admittedBy === this.self) this.resumableUntil.set(connector.key, Infinity);
  }

  /** Reports whether a telephone's connector may be added. */
  admit(member: GroupMember, now: number): boolean {
    const { connector } = member;
    if (this.consents.get(connector?.admission ?? '')?.admit(member, now)) return true;
    return connector?.kind === 'telephone' && connector.admittedBy === this.self && now <= (this.resumableUntil.get(connector.key) ?? -Infinity);
  }
}
