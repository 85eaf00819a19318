// How each kind of participant is named and drawn.

import { connectorKind, isTelephone } from '../../../lib/e2ee/status';
import type { ConnectorKind, GroupMember } from '../../../lib/e2ee/status';
import { raw, t } from '../../../ui/i18n';
import type { Key, Text } from '../../../ui/i18n';
import { chooseName, isPersonRow } from '../../../lib/meeting/rows';
import type { ParticipantRow } from '../../../lib/meeting/rows';
import type { IconName } from '../../../ui/components/icon';
import { summarizeCertification } from '../encryption/certification';

export const connectorKinds: Record<ConnectorKind, { glyph: IconName; title: Key; note: Key }> = {
  recorder: { glyph: 'record', title: 'connector.recorder', note: 'connector.note' },
  telephone: { glyph: 'telephone', title: 'phone.gateway', note: 'phone.caller' },
  streaming: { glyph: 'broadcast', title: 'holder.kind.streaming', note: 'connector.note' },
  captions: { glyph: 'captions', title: 'holder.kind.captions', note: 'connector.note' },
  viewers: { glyph: 'broadcast', title: 'holder.kind.viewers', note: 'holder.note.viewers' },
  unknown: { glyph: 'warning', title: 'holder.kind.unknown', note: 'connector.note' },
};

/** A service is named by its kind, so that it cannot pass for a person. */
export function titleOfRow(row: Pick<ParticipantRow, 'kind' | 'name'>): Text {
  if (row.kind !== 'person' && !isPersonRow(row)) return t(connectorKinds[row.kind].title);
  return row.name ? raw(row.name) : t('holder.unnamed');
}

export const titleOfMember = (member: GroupMember): Text => titleOfRow({ kind: connectorKind(member) ?? 'person', name: chooseName(member.name) });

/** The notes on a connector, for the participant list and the encryption dialog. */
export function describeConnector(member: GroupMember): Text[] {
  const kind = connectorKind(member);
  if (!kind) return [];
  const hasOwnName = !isTelephone(member) && (kind === 'streaming' || kind === 'captions' || kind === 'unknown');
  const name = member.connector?.destination ?? chooseName(member.name);
  return [...(hasOwnName && name ? [raw(name)] : []), t(connectorKinds[kind].note), ...summarizeCertification(member)];
}
