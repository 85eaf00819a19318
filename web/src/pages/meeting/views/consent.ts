// The dialog that asks for consent to send under weaker protection, or to cause a fallback, and the
// strip that stays while nothing is sent.

import type { App } from '../app';
import { wasEncrypted } from '../../../lib/e2ee/roommemory';
import type { ConsentReason } from '../../../lib/e2ee/sendconsent';
import { parseConnectorKind } from '../../../lib/e2ee/status';
import { raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import { dialog } from '../../../ui/dialog';
import { h, setText } from '../../../ui/dom';
import { describeCauses } from './encryption';
import { icon } from '../../../ui/icons';
import type { View } from '../../../ui/view';

/** How long a question must have been on the screen before it can be agreed to. */
const armAfterMs = 1000;
const maxCauses = 4;

interface Question {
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

function findQuestion(app: App, s: State): Question | null {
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

/** A button that ignores input from before the user could have read the question. */
function deliberateButton(activate: () => void): { element: HTMLButtonElement; rearm(): void; close(): void } {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let pressed = false; // since it was enabled
  const element = h('button', {
    class: 'button danger', type: 'button', disabled: true, data: { action: 'consent-agree' },
    on: {
      pointerdown: () => { pressed = !element.disabled; },
      keydown: (e) => e.repeat && e.key !== 'Tab' && e.preventDefault(),
      click: (e) => (pressed || e.detail === 0) && activate(), // detail is 0 for a key or assistive technology
    },
  });
  const rearm = () => {
    clearTimeout(timer);
    element.disabled = true;
    pressed = false;
    if (document.visibilityState === 'visible') timer = setTimeout(() => { element.disabled = false; }, armAfterMs);
  };
  document.addEventListener('visibilitychange', rearm);
  return {
    element,
    rearm,
    close() {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', rearm);
    },
  };
}

export function consentDialog(app: App): View {
  let question: Question | null = null;
  // It takes the focus, so that a key meant for something else activates no button.
  const causes = h('p', { class: 'consent-causes', id: 'consent-causes', tabIndex: -1, autofocus: true });
  const price = h('span');
  const paused = h('p', { class: 'help' }, t('consent.paused'));
  const agree = deliberateButton(() => question?.answer(true));
  const decline = h('button', { class: 'button', type: 'button', data: { action: 'consent-decline' }, on: { click: () => question?.answer(false) } });
  const leave = h('button', { class: 'button', type: 'button', data: { action: 'consent-leave' }, on: { click: () => app.leave() } }, t('consent.leave'));
  // The close event is asynchronous: by then the dialog may show the next question.
  const frame = dialog('consent', raw(''), () => frame.element.open || question?.answer(false),
    h('div', { class: 'stack' },
      causes, h('p', { class: 'verdict fair', id: 'consent-price' }, icon('unlock'), price), paused,
      h('div', { class: 'consent-answers' }, decline, leave, agree.element)));
  frame.element.setAttribute('role', 'alertdialog');
  frame.element.setAttribute('aria-describedby', 'consent-causes consent-price');
  const title = frame.element.querySelector('h2')!;

  return {
    element: frame.element,
    update(s) {
      const before = question;
      question = findQuestion(app, s);
      if (!question) return frame.show(false);
      setText(title, question.title);
      if (causes.textContent !== question.causes.join('')) causes.replaceChildren(...question.causes.map((text) => h('bdi', {}, text)));
      setText(price, question.price);
      setText(agree.element, question.agreeLabel);
      setText(decline, question.declineLabel);
      paused.hidden = leave.hidden = !question.holds;
      if (question.key === before?.key) return;
      agree.rearm();
      frame.show(true);
      causes.focus();
    },
    close() {
      question = null;
      agree.close();
    },
  };
}

/** Cannot be dismissed. */
export function withheldStrip(app: App): View {
  const element = h('div', { class: 'strip encryption-withheld', hidden: true }, icon('micOff'),
    h('span', { role: 'alert' }, h('strong', {}, t('consent.held.title')), raw(' '), t('consent.held')),
    h('button', { class: 'button small primary', type: 'button', data: { action: 'consent-review' }, on: { click: () => app.room.sendConsent.setDeclined(false) } }, t('consent.review')));
  return {
    element,
    update({ consent }) {
      element.hidden = consent.pending.length === 0;
    },
  };
}
