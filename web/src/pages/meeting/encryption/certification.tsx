// What the participant list and the encryption dialog say of a connector's certificate.

import type { VNode } from 'preact';
import { connectorKind } from '../../../lib/e2ee/status';
import type { GroupMember } from '../../../lib/e2ee/status';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';

/** A few words; none for a member that needs no certificate. */
export function summarizeCertification({ connector }: GroupMember): Text[] {
  const certification = connector?.certification;
  if (!certification) return [];
  return [certification.state === 'certified' ? t('certificate.certified', { organization: certification.organization }) : t(`certificate.${certification.state}`)];
}

/** The result, and what it rests on. */
export function CertificationNote({ member }: { member: GroupMember }): VNode | null {
  const certification = member.connector?.certification;
  if (!certification) return null;
  const { state } = certification;
  const sentences = certification.state === 'certified' ? [
    t('certificate.certified.detail', { organization: certification.organization, kind: t(`certificate.kind.${connectorKind(member) ?? 'unknown'}`) }),
    t(`certificate.basis.${certification.basis}`),
    ...(certification.basis === 'server' ? [t('identity.service.compare', { fingerprint: certification.fingerprint })] : []),
  ] : [
    ...summarizeCertification(member).map((text) => (state === 'checking' ? text : `${text}:`)),
    ...(state === 'uncertified' || state === 'invalid' ? [t(`certificate.${state}.detail`)] : []),
  ];
  return (
    <span class="help certification" data-certification={state}>
      <Icon name={state === 'certified' ? 'verified' : state === 'checking' ? 'clock' : 'warning'} /><span>{sentences.join(' ')}</span>
    </span>
  );
}
