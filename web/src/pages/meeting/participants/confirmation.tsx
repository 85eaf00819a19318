import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/i18n';
import type { App } from '../../app';

interface InlineConfirmationProps {
  readonly app: App;
  readonly label: string;
  readonly question: string;
  /** The consequences. */
  readonly help?: string;
  readonly confirmLabel?: string;
  readonly action?: string;
  /** Options of the action. */
  readonly children?: ComponentChildren;
  onConfirm(): void;
}

/** Asks a host, below a row of the participant list, to confirm its removal. */
export function InlineConfirmation({ app, label, question, help, confirmLabel = label, action = 'confirm', children, onConfirm }: InlineConfirmationProps): VNode {
  const cancel = useRef<HTMLButtonElement>(null);
  useEffect(() => cancel.current?.focus(), []); // after the closing menu and the opening panel have moved the focus
  return (
    <div class="confirm" role="alertdialog" aria-label={label}>
      <p>{question}</p>
      {help && <p class="help">{help}</p>}
      {children}
      <div class="row end">
        <Button ref={cancel} small onClick={() => app.requests.confirm('')}>{t('people.remove.no')}</Button>
        <Button small variant="danger" action={action} onClick={onConfirm}>{confirmLabel}</Button>
      </div>
    </div>
  );
}
