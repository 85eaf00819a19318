// Describes the state of the meeting's encryption.

import { isRecorder, isTelephone } from '../../../lib/e2ee/status';
import type { EncryptionStatus, GroupMember } from '../../../lib/e2ee/status';
import type { IconName } from '../../../ui/components/icon';
import { t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';

type Protection = 'starting' | 'encrypted' | 'connector' | 'fallback' | 'alarm';

const glyphs: Record<Protection, IconName> = { starting: 'clock', encrypted: 'lock', connector: 'lockConnector', fallback: 'unlock', alarm: 'warning' };

const isOtherService = (member: GroupMember) => member.connector !== undefined && !isRecorder(member) && !isTelephone(member);

/** The state in one word, with its icon and its title. */
export function summarizeProtection({ mode, alarms, paused, keyHolders }: EncryptionStatus): { protection: Protection; glyph: IconName; title: Text } {
  let protection: Protection = mode === 'unsupported' ? 'fallback' : mode;
  if (mode === 'encrypted' && keyHolders.some((member) => member.connector)) protection = 'connector';
  if (alarms.length > 0 || paused) protection = 'alarm';
  if (protection === 'connector' && keyHolders.some(isOtherService)) return { protection, glyph: glyphs[protection], title: t('holder.state.service') };
  const callers = keyHolders.some(isRecorder) ? 'connectors' : 'telephone';
  return { protection, glyph: glyphs[protection], title: t(`e2ee.state.${protection === 'connector' && keyHolders.some(isTelephone) ? callers : protection}`) };
}

/** What the state means. */
export function explainProtection(status: EncryptionStatus): Text[] {
  const { protection } = summarizeProtection(status);
  if (protection !== 'connector') return [t(`e2ee.explain.${protection}`)];
  const explanations = [[isRecorder, 'e2ee.explain.connector'], [isTelephone, 'e2ee.explain.telephone'], [isOtherService, 'holder.explain.service']] as const;
  return explanations.filter(([applies]) => status.keyHolders.some(applies)).map(([, key]) => t(key));
}

/** Why the meeting is not end-to-end encrypted, one sentence a cause. */
export function describeCauses({ mode, causes }: EncryptionStatus): Text[] {
  if (mode === 'unsupported') return [t('e2ee.cause.browser')];
  return causes.map(({ kind, name = '' }) => t(`e2ee.cause.${kind}`, { name }));
}

export function describeAlarms({ alarms, paused, keyHolders }: EncryptionStatus): Text[] {
  const texts = alarms.map(({ kind, name }) => t(`e2ee.alarm.${kind}`, { name: name || t('e2ee.alarm.unknown') }));
  return paused ? [...texts, t(keyHolders.some((holder) => holder.presence === 'unlisted') ? 'e2ee.paused' : 'certificate.paused')] : texts;
}
