// The encryption dialog's lists of key holders and of membership changes.

import type { VNode } from 'preact';
import { displayName, isTelephone, parseConnectorKind } from '../../../lib/e2ee/status';
import type { GroupMember, KeyHolder, MembershipChange } from '../../../lib/e2ee/status';
import { chooseName, findParticipant } from '../../../lib/meeting/rows';
import type { State } from '../../../lib/meeting/state';
import { memo } from '../../../ui/components/memo';
import { clock, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { titleOfMember, titleOfRow } from '../participants/kinds';
import { CertificationNote } from './certification';
import { IdentityBadge, IdentityServiceNote, findIdentity } from './identity';

type Group = Pick<State, 'encryption' | 'people' | 'me'>;
interface RowProps { readonly group: Group; readonly holder: KeyHolder }

export const KeyHolders = memo((group: Group) => {
  const { encryption } = group;
  return (
    <section>
      <h3>{t('e2ee.members')}</h3>
      <ul class="key-holders">
        {encryption.keyHolders.map((holder) => (
          holder.connector ? <ConnectorRow group={group} holder={holder} connector={holder.connector} /> : <MemberRow group={group} holder={holder} />
        ))}
      </ul>
      {encryption.mode === 'encrypted' && <IdentityServiceNote encryption={encryption} />}
    </section>
  );
});

function MemberRow({ group, holder }: RowProps): VNode {
  const { participant, name, presence } = holder;
  const identity = findIdentity(group, participant);
  const listed = findParticipant(group.people, participant);
  let note = '';
  if (participant === group.me) note = t('chat.you');
  else if (presence !== 'here') note = t(`holder.${presence}`);
  else if (listed && listed.name !== name && identity?.state !== 'verified') note = t('e2ee.member.renamed', { name });
  const notes = [identity?.email, identity?.mismatch, note].filter(Boolean).join(' · ');
  return (
    <li data-participant={participant}>
      <bdi>{titleOfRow({ kind: 'person', name: chooseName(displayName(holder, listed?.name ?? ''), name) })}</bdi>
      <IdentityBadge identity={identity} />
      {notes !== '' && <bdi class="help">{notes}</bdi>}
    </li>
  );
}

function ConnectorRow({ group, holder, connector }: RowProps & { connector: NonNullable<GroupMember['connector']> }): VNode {
  const host = group.encryption.members.find((member) => member.participant === connector.admittedBy);
  const admission = host ? t('connector.admittedBy', { name: displayName(host, host.name) }) : t('connector.admittedByAbsent');
  const isCaller = isTelephone(holder);
  return (
    <li class="connector" data-participant={holder.participant}>
      {isCaller ? <bdi>{holder.name}</bdi> : <span>{titleOfMember(holder)}</span>}
      <bdi class="help">{isCaller ? `${t('phone.gateway')} · ${admission}` : admission}</bdi>
      <CertificationNote member={holder} />
      {!isCaller && <span class="help connector-key">{t('connector.key', { key: connector.key })}</span>}
    </li>
  );
}

export const MembershipLog = memo(({ log }: { log: readonly MembershipChange[] }) => (
  <details>
    <summary>{t('e2ee.log')}</summary>
    <ol class="key-log">
      {log.map((change) => <li><time>{clock(new Date(change.at))}</time><bdi>{describeChange(change)}</bdi></li>).reverse()}
    </ol>
  </details>
));

function describeChange({ kind, name, connectorKind }: MembershipChange): Text {
  if (kind !== 'restarted' && connectorKind === 'recorder') return t(`connector.log.${kind}`);
  return t(`e2ee.log.${kind}`, { name: titleOfRow({ kind: connectorKind ? parseConnectorKind(connectorKind) : 'person', name: chooseName(name) }) });
}
