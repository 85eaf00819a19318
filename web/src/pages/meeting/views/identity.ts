// Shows whether a participant of an encrypted meeting is verified, a guest, or unverified.

import { sanitizeName } from '../../../lib/e2ee/format';
import { memberOf } from '../../../lib/e2ee/status';
import type { EncryptionStatus, GroupMember } from '../../../lib/e2ee/status';
import { raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import { h, setAttribute, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';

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

/** Null if there is nothing to show: no encryption, no leaf yet, or a check in progress. */
export function identityOf({ encryption, people }: State, participant: string): IdentityLabel | null {
  const member = memberOf(encryption, participant);
  return member && !member.connector ? describeIdentity(member, people.find((p) => p.id === participant)?.name ?? member.name) : null;
}

function describeIdentity({ identity }: GroupMember, listedName: string): IdentityLabel | null {
  if (identity?.state === 'checking') return null;
  if (identity?.state !== 'verified') {
    const state = identity ? 'unverified' : 'guest';
    return { state, summary: t(`identity.${state}`), detail: t(`identity.${state}.detail`), email: '', organization: '', mismatch: raw('') };
  }
  const { name, email, organization } = identity;
  return {
    state: 'verified', summary: t('identity.verified'), detail: t('identity.verified.detail', { name, email, organization }), email, organization,
    mismatch: sanitizeName(listedName) === name ? raw('') : t('identity.mismatch', { name: listedName }),
  };
}

/** Says what the badges rest on; empty if no member has presented a proof. */
export function describeService({ identityService: service }: EncryptionStatus): Text[] {
  if (!service) return [];
  if (typeof service === 'string') return [t(`identity.service.${service}`)];
  return [t(`identity.service.${service.basis}`, { domain: service.domain }), t('identity.service.compare', { fingerprint: service.fingerprint })];
}

/** A check mark for a verified participant and a word for the others, so that a name cannot imitate it. */
export class IdentityBadge {
  readonly element = h('span', { class: 'identity', role: 'img', hidden: true });
  private readonly text = h('bdi');
  private readonly mark = icon('verified');

  update(label: IdentityLabel | null, showMismatch = false): void {
    const { element } = this;
    element.hidden = !label;
    setAttribute(element, 'data-identity', label?.state ?? '');
    if (!label) return;
    const description = [label.detail, label.mismatch].filter((part) => part).join(' ');
    setAttribute(element, 'aria-label', description);
    setAttribute(element, 'title', description);
    setText(this.text, label.state !== 'verified' ? label.summary : showMismatch ? label.mismatch : raw(''));
    if (!element.hasChildNodes()) element.append(this.mark, this.text);
  }
}
