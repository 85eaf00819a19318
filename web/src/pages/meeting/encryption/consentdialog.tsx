// Asks for consent to send under weaker protection, or to cause a fallback.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { State } from '../../../lib/meeting/state';
import { Button } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/i18n';
import type { App } from '../../app';
import { findQuestion } from './question';

/** How long a question must have been on the screen before it can be agreed to. */
const armAfterMs = 1000;

export function ConsentDialog({ app, state }: { app: Pick<App, 'room' | 'leave'>; state: State }): VNode | null {
  const question = findQuestion(app, state);
  if (!question) return null;
  const decline = (): void => question.answer(false);
  // The key gives each question a new dialog, which resets the focus and disarms the button.
  // The causes take the focus, so that a keystroke meant for something else activates no button.
  return (
    <Dialog key={question.key} name="consent" title={question.title} role="alertdialog" aria-describedby="consent-causes consent-price" onClose={decline}>
      <div class="stack">
        <p class="consent-causes" id="consent-causes" tabIndex={-1} autofocus>{question.causes.map((cause) => <bdi>{cause}</bdi>)}</p>
        <p class="verdict fair" id="consent-price"><Icon name="unlock" /><span>{question.price}</span></p>
        {question.holds && <p class="help">{t('consent.paused')}</p>}
        <div class="consent-answers">
          <Button action="consent-decline" onClick={decline}>{question.declineLabel}</Button>
          {question.holds && <Button action="consent-leave" onClick={() => app.leave()}>{t('consent.leave')}</Button>}
          <AgreeButton label={question.agreeLabel} onAgree={() => question.answer(true)} />
        </div>
      </div>
    </Dialog>
  );
}

/** Ignores input from before the user could have read the question. */
function AgreeButton({ label, onAgree }: { label: string; onAgree(): void }): VNode {
  const [isArmed, setArmed] = useState(false);
  const pressedWhileArmed = useRef(false);
  useLayoutEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const rearm = (): void => {
      clearTimeout(timer);
      setArmed(false);
      pressedWhileArmed.current = false;
      if (document.visibilityState === 'visible') timer = setTimeout(() => setArmed(true), armAfterMs);
    };
    rearm();
    document.addEventListener('visibilitychange', rearm);
    return () => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', rearm);
    };
  }, []);
  return (
    <Button
      variant="danger" action="consent-agree" disabled={!isArmed}
      onPointerDown={() => { pressedWhileArmed.current = isArmed; }}
      onKeyDown={(e) => e.repeat && e.key !== 'Tab' && e.preventDefault()}
      onClick={(e) => (pressedWhileArmed.current || e.detail === 0) && onAgree()} // detail is 0 for a key or assistive technology
    >
      {label}
    </Button>
  );
}
