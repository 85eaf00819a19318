// The logs of the audit page. The appliance may not read those of the identity service and the KMS,
// so the browser fetches each from its owner.

import { hasRole } from '../accounts/names';
import { runCommand } from '../keys/commands';
import { account, hasFeature } from '../session';
import { api } from '../ui';
import type { Positioned, ReadPage } from './merge';

const applianceKinds = ['admin', 'meeting', 'security', 'failure'] as const;
const maxKmsPage = 200;
const roomPattern = /\b(r_[a-z2-7]{16}|([a-z2-7]{5}-){4}[a-z2-7]{6})\b/;

export type Kind = (typeof applianceKinds)[number] | 'message' | 'file' | 'identity' | 'kms';
export type Outcome = 'done' | 'refused' | 'failed';

export interface AuditFilter {
  readonly kind: Kind | '';
  readonly outcome: Outcome | '';
  readonly search: string;
  readonly since: string | undefined;
  readonly until: string | undefined;
  readonly hideReads: boolean;
}

export interface AuditEntry extends Positioned {
  readonly kind: Kind;
  readonly event: string;
  readonly outcome: string;
  readonly actor?: string;
  /** An address or a device. */
  readonly source?: string;
  readonly objects: readonly (string | undefined)[];
  readonly reason?: string;
  readonly times?: number;
}

function toPage(entries: AuditEntry[], limit: number): { entries: AuditEntry[]; next: string } {
  return { entries, next: entries[limit - 1]?.cursor ?? '' };
}

const readAppliance = ({ kind, outcome, search, ...rest }: AuditFilter): ReadPage<AuditEntry> => async (before, limit) => {
  const room = roomPattern.exec(search)?.[0];
  const query = { ...rest, ...(room ? { room } : { search }), kind: applianceKinds.find((one) => one === kind), outcome: outcome || undefined, before, limit };
  const { activity } = await api.get('/admin/v1/activity', { query });
  return toPage(activity.map((row) => ({ ...row, cursor: row.id, objects: [row.room, row.object] })), limit);
};

const readSpaces = ({ kind, search, since, until }: AuditFilter): ReadPage<AuditEntry> => async (before, limit) => {
  const { events } = await api.get('/admin/v1/messaging/events', { query: { search, since, until, event: kind === 'file' ? 'file.shared' : undefined, before, limit } });
  return toPage(events.map(({ id, at, event, actor, space, sequence, members = [], files = [], revision, deletedBy }) => ({
    cursor: id, at, event, actor, kind: files.length > 0 ? 'file' : 'message', outcome: 'done', objects: [`${space} #${sequence}`, ...members, ...files.map((file) => file.id)],
    reason: Object.entries({ bytes: files.map((file) => file.bytes).join('+'), revision, deletedBy }).filter(([, value]) => value).map((pair) => pair.join('=')).join(' '),
  })), limit);
};

const readIdentity = ({ outcome, search, since, until }: AuditFilter): ReadPage<AuditEntry> => async (cursor, limit) => {
  const query = { order: 'newest', search, since, until, outcome: outcome === 'done' || outcome === 'refused' ? outcome : undefined, before: Number(cursor), limit } as const;
  const { rows, next } = await api.get('/v1/audit', { query });
  return { entries: rows.map((row) => ({ ...row, kind: 'identity', cursor: String(row.number), source: row.device, objects: [row.object] })), next: String(next || '') };
};

const readKms = ({ kind: _kind, ...filter }: AuditFilter): ReadPage<AuditEntry> => async (cursor, limit) => {
  const { records, next } = await runCommand(account, 'list-audit', { ...filter, event: '', actor: '', before: Number(cursor), limit: Math.min(limit, maxKmsPage) });
  return {
    entries: records.map((row) => ({ ...row, kind: 'kms', at: row.time, cursor: String(row.row), source: row.service ?? row.client, objects: [row.resource, row.object] })),
    next: String(next || ''),
  };
};

/** Returns the kinds of entries that the signed-in principal may read. */
export function listKinds(): Kind[] {
  const kinds: Kind[] = [...applianceKinds];
  if (hasFeature('messaging')) kinds.push('message', 'file');
  if (hasRole('security', 'compliance', 'operator')) kinds.push('identity', ...(hasFeature('kms') ? ['kms' as const] : []));
  return kinds;
}

/** Returns the logs that can have entries for a filter. */
export function selectLogs(filter: AuditFilter): Record<string, ReadPage<AuditEntry>> {
  const wants = (...kinds: Kind[]): boolean => listKinds().some((kind) => kinds.includes(kind) && (filter.kind || kind) === kind);
  return {
    ...(wants(...applianceKinds) && { appliance: readAppliance(filter) }),
    ...(wants('message', 'file') && (filter.outcome || 'done') === 'done' && { spaces: readSpaces(filter) }),
    ...(wants('identity') && filter.outcome !== 'failed' && { identity: readIdentity(filter) }),
    ...(wants('kms') && { kms: readKms(filter) }),
  };
}
