// Decides which consent the user is asked for.

import { wasEncrypted } from '../../../lib/e2ee/roommemory';
import type { ConsentReason } from '../../../lib/e2ee/sendconsent';
import { parseConnectorKind } from '../../../lib/e2ee/status';
import type { State } from '../../../lib/meeting/state';
import { raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { App } from '../../app';
import { describeCauses } from './protection';

const maxCauses = 4;

export interface Question {
  /** Changes when the user is asked for something else. */
  readonly key: string;
  readonly title: Text;
  readonly causes: readonly Text[];
  readonly price: Text;
  readonly agreeLabel: Text;
  readonly declineLabel: Text;
  /** Nothing is sent until the answer, and leaving is offered. */
  readonly holds: boolean;
  answer(agreed: boolean): void;
}

export function findQuestion(app: Pick<App, 'room'>, s: State): Question | null {
  const { sendConsent } = app.room;
  const { pending, declined, confirming, reason: why } = s.consent;
  if (confirming) {
    return {
      key: confirming, title: t('consent.confirm.title'), causes: [...why ? [raw(why)] : [], t(`consent.confirm.${confirming}`)],
      price: t('consent.confirm.price'),
      agreeLabel: t('consent.confirm.agree'), declineLabel: t('consent.confirm.cancel'), holds: false,
      answer: (agreed) => sendConsent.answerConfirmation(agreed),
    };
  }
  const describe = ({ id, name }: ConsentReason) => ({ name, kind: t(`certificate.kind.${parseConnectorKind(id)}`) });
  const { adding } = s.consent;
  if (adding) {
    return {
      key: `add ${adding.id}`, title: t('certificate.add.title'), causes: [t('certificate.add.cause', describe(adding))], price: t('certificate.add.price'),
      agreeLabel: t('certificate.add.agree'), declineLabel: t('certificate.add.decline'), holds: false,
      answer: (agreed) => (agreed ? sendConsent.agree([adding]) : sendConsent.declineAdding()),
    };
  }
  const topic = pending[0]?.topic;
  if (!topic || declined || s.screen !== 'meeting') return null;
  const reasons = pending.filter((reason) => reason.topic === topic).slice(0, maxCauses);
  const causes = reasons.map((reason) => t(`consent.${topic}.cause`, describe(reason)));
  if (topic === 'plaintext') {
    causes.push(...describeCauses(s.encryption).slice(0, maxCauses));
    if (s.encryption.epoch === 0 && wasEncrypted(s.linkedRoom)) causes.push(t('consent.remembered'));
  }
  return {
    key: JSON.stringify(reasons), title: t(`consent.${topic}.title`), causes, price: t(`consent.${topic}.price`),
    agreeLabel: t(`consent.${topic}.agree`), declineLabel: t('consent.stay'), holds: true,
    answer: (agreed) => (agreed ? sendConsent.agree(reasons) : sendConsent.setDeclined(true)),
  };
}
