// The user's consent to a connector (docs/reference/e2ee-protocol.md#connectors). The node can ask
// this client to add any leaf; a connector's is added only if the user asked for it.

import type { ConnectorKind, GroupMember } from './status';

/** How long after a request to record the node may name the connector. */
const requestLifetimeMs = 30_000;
/** The same for a replacement. It exceeds the node's wait for a slow host. */
const successorLifetimeMs = 120_000;

export class ConnectorConsent {
  private readonly self: string;
  private readonly kind: ConnectorKind;
  private requestedUntil = -Infinity;
  private admitted: GroupMember | null = null;

  constructor(self: string, kind: ConnectorKind) {
    this.self = self;
    this.kind = kind;
  }

  /** Whether the connector has been added and has not left. */
  get isClaimed(): boolean {
    return this.admitted !== null;
  }

  /** The user's request admits one connector. */
  grant(now: number, lifetimeMs = requestLifetimeMs): void {
    this.requestedUntil = now + lifetimeMs;
  }

  /** The request has failed. */
  cancel(): void {
    this.requestedUntil = -Infinity;
  }

  /** The consent to a connector ends when it leaves, or passes to the one that replaces it. */
  noteLeft(participant: string, replaced = false): void {
    if (this.admitted?.participant !== participant) return;
    this.admitted = null;
    if (replaced) this.grant(performance.now(), successorLifetimeMs);
  }

  /** Reports whether a connector may be added. The same one may be added again after a restart. */
  admit(member: GroupMember, now: number): boolean {
    if (member.connector?.admittedBy !== this.self || member.connector.kind !== this.kind) return false;
    if (this.admitted?.participant === member.participant) return this.admitted.connector?.key === member.connector.key;
    if (now > this.requestedUntil) return false;
    this.cancel();
    this.admitted = member;
    return true;
  }
}
