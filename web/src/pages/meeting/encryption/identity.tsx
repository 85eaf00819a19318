// Shows whether a participant is verified, a guest, or unverified.

import type { VNode } from 'preact';
import { sanitizeName } from '../../../lib/e2ee/format';
import { hasCurrentGroup, memberOf } from '../../../lib/e2ee/status';
import type { EncryptionMode, EncryptionStatus, GroupMember } from '../../../lib/e2ee/status';
import { findParticipant } from '../../../lib/meeting/rows';
import type { State } from '../../../lib/meeting/state';
import { Icon } from '../../../ui/components/icon';
import { raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';

export interface IdentityLabel {
  readonly state: 'verified' | 'guest' | 'unverified';
  /** One or two words. */
  readonly summary: Text;
  /** What the summary means; for a verified participant, the attested name and address. */
  readonly detail: Text;
  /** As attested; empty unless verified. */
  readonly email: string;
  readonly organization: string;
  /** Names the participant list's name if it differs from the attested one; otherwise empty. */
  readonly mismatch: Text;
}

export function findIdentity({ encryption, people }: Pick<State, 'encryption' | 'people'>, participant: string): IdentityLabel | null {
  return describeIdentity(memberOf(encryption, participant), findParticipant(people, participant)?.name, encryption.mode);
}

/** Null if there is nothing to show: no group, no leaf yet, a connector, or a check in progress. */
export function describeIdentity(member: GroupMember | undefined, rosterName: string | undefined, mode: EncryptionMode): IdentityLabel | null {
  if (!member || member.connector) return null;
  const { identity } = member;
  const listedName = rosterName ?? member.name;
  if (identity?.state === 'checking') return null;
  if (identity?.state !== 'verified') {
    const state = identity ? 'unverified' : 'guest';
    return { state, summary: t(`identity.${state}`), detail: t(`identity.${state}.detail`), email: '', organization: '', mismatch: raw('') };
  }
  const { name, email, organization } = identity;
  const attested = t('identity.verified.detail', { name, email, organization });
  return {
    state: 'verified', summary: t('identity.verified'), email, organization,
    detail: mode === 'encrypted' ? attested : raw(`${attested} ${t('identity.fallback')}`),
    mismatch: sanitizeName(listedName) === name ? raw('') : t('identity.mismatch', { name: listedName }),
  };
}

/** Says what the badges rest on, once a member has presented a proof. */
export function IdentityServiceNote({ encryption }: { encryption: EncryptionStatus }): VNode | null {
  const { identityService: service, mode } = encryption;
  if (!service || !hasCurrentGroup(encryption)) return null;
  const sentences = typeof service === 'string' ? [t(`identity.service.${service}`)] : [
    ...(mode === 'encrypted' ? [] : [t('identity.fallback')]),
    t(`identity.service.${service.basis}`, { domain: service.domain }), t('identity.service.compare', { fingerprint: service.fingerprint }),
  ];
  return <p class="help identity-service">{sentences.map((sentence) => <span>{sentence}</span>)}</p>;
}

/** A check mark for a verified participant and a word for the others, so that a name cannot imitate it. */
export function IdentityBadge({ identity, showMismatch = false }: { identity: IdentityLabel | null; showMismatch?: boolean }): VNode {
  if (!identity) return <span class="identity" data-identity="" hidden />;
  const { state, summary, detail, mismatch } = identity;
  const description = mismatch ? `${detail} ${mismatch}` : detail;
  return (
    <span class="identity" role="img" data-identity={state} aria-label={description} title={description}>
      <Icon name="verified" /><bdi>{state === 'verified' ? showMismatch && mismatch : summary}</bdi>
    </span>
  );
}
