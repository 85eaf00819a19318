// The answer to "why was my call bad?" for one participant.

import type { VNode } from 'preact';
import { language } from '../../../ui/language';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { Notice, formatDuration, formatMilliseconds, formatPercent } from '../ui';

const t = consoleText('insight/history');

export type Participant = Admin['PastParticipant'];

const senderCauses = new Set(['interrupted', 'uplinkLoss', 'jitter', 'uplinkLimited']);
const maxSenders = 5;

export const formatPeriod = (from: string, to: string): string => formatDuration((Date.parse(to) - Date.parse(from)) / 1000);
export const nameParticipant = ({ name }: Participant): string => name || t('erased');

function spellDuration(seconds: number): string {
  const [amount, unit] = seconds < 120 ? [seconds, 'second'] : [Math.round(seconds / 60), 'minute'];
  return amount.toLocaleString(language(), { style: 'unit', unit, unitDisplay: 'long' });
}

/** Returns the others who were present at the same time and had trouble sending. */
function listImpairedSenders(own: Participant, all: readonly Participant[]): Participant[] {
  return all.filter((other) => other.id !== own.id && other.findings.some(({ cause }) => senderCauses.has(cause))
    && Date.parse(other.joinedAt) < Date.parse(own.lastSeenAt) && Date.parse(other.lastSeenAt) > Date.parse(own.joinedAt));
}

export function Diagnosis({ participant, all }: { participant: Participant; all: readonly Participant[] }): VNode {
  const { rating, findings, paths, end } = participant;
  const senders = listImpairedSenders(participant, all).slice(0, maxSenders).map(nameParticipant);
  return (
    <div class="stack tight">
      {rating === 'good' && <Notice tone="good" title={t('healthy')} />}
      {rating === 'unknown' && <Notice title={t('unmeasured')} />}
      {findings.map(({ cause, seconds, value = 0 }) => (
        <Notice key={cause} tone={cause === 'others' ? 'neutral' : 'warning'} title={t(`cause.${cause}`)}>
          <span>{t(`explain.${cause}`, { duration: spellDuration(seconds), value: cause.endsWith('Loss') ? formatPercent(value) : formatMilliseconds(value) })}</span>
        </Notice>
      ))}
      {senders.length > 0 && <Notice>{t('senders', { names: senders.join(', ') })}</Notice>}
      {rating !== 'good' && paths.some(({ transport }) => transport !== 'udp') && <Notice>{t('indirect')}</Notice>}
      {(end === 'expired' || end === 'lost' || end === 'error') && <Notice tone="warning">{t(`end.${end}`)}</Notice>}
    </div>
  );
}
