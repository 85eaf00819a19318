// Brings a copy of a member list up to date without fetching the list (docs/reference/messaging-api.md).

import type { Authorization, MemberQuery, Resource } from '../account/kms';

export interface ListedMember {
  readonly account: string;
  readonly moderator: boolean;
  readonly addedBy?: string;
}

export interface DeltaSource {
  queryResource(query: MemberQuery): Promise<Resource>;
  accountOf(authorization: Authorization): string;
}

export const memberBatch = 200; // that one query of the KMS selects
const maxPromotions = 4; // that one update finds

export async function computeDigest(members: readonly ListedMember[]): Promise<string> {
  const lines = members.map(({ account, moderator }) => `${account} ${moderator ? 'moderator' : 'participant'}\n`).sort();
  const sum = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(lines.join(''))), 0, 16);
  return Array.from(sum, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Returns the list of the KMS, given the accounts that have joined or left since a copy. Returns null if the digest disproves it. */
export async function fetchDelta(
  copy: readonly ListedMember[], changed: readonly string[], source: DeltaSource, isLarge = false,
): Promise<{ members: readonly ListedMember[]; digest: string } | null> {
  if (changed.length > Math.max(memberBatch, copy.length)) return null;
  const authorizations: Authorization[] = [];
  let digest: string | undefined;
  for (let i = 0; i === 0 || i < changed.length; i += memberBatch) {
    const authIds = changed.slice(i, i + memberBatch);
    const needsDigest = isLarge && i + memberBatch >= changed.length;
    const resource = await source.queryResource({ ...(authIds.length > 0 && { authIds }), ...(needsDigest && { digest: true }) });
    authorizations.push(...resource.authorizations);
    digest = resource.memberDigest;
  }
  if (!digest) return null;
  const joined = authorizations.filter(({ suspended }) => !suspended).sort((a, b) => Date.parse(a.createDate) - Date.parse(b.createDate));
  const replaced = new Set(changed);
  let members = [
    ...copy.filter(({ account }) => !replaced.has(account)),
    ...joined.map((a) => ({ account: source.accountOf(a), moderator: a.role === 'moderator', addedBy: a.addedBy ?? '' })),
  ];
  if (await computeDigest(members) === digest) return { members, digest };
  // The record of changes has no roles. A page begins with the moderators.
  const page = await source.queryResource({ count: Math.min(memberBatch, members.filter(({ moderator }) => moderator).length + maxPromotions) });
  const moderators = new Set(page.authorizations.filter(({ role }) => role === 'moderator').map((a) => source.accountOf(a)));
  members = members.map((member) => ({ ...member, moderator: moderators.has(member.account) }));
  return await computeDigest(members) === digest ? { members, digest } : null;
}
