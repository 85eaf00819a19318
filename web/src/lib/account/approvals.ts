import type { Identity } from '../schema';

type Approval = Identity['Approval'];

/**
 * Merges the approvals that have the same key, as those of an application that was authorized twice.
 * Each result is the oldest of them, with the scopes of all.
 */
export function groupApprovals(approvals: readonly Approval[], keyOf: (approval: Approval) => string): Approval[] {
  const groups = new Map<string, Approval>();
  for (const approval of approvals) {
    const known = groups.get(keyOf(approval)) ?? approval;
    const oldest = Date.parse(approval.created) < Date.parse(known.created) ? approval : known;
    const scopes = new Set([known, approval].flatMap(({ scope }) => scope?.split(' ') ?? []));
    groups.set(keyOf(approval), { ...oldest, scope: [...scopes].join(' ') || undefined });
  }
  return [...groups.values()];
}
