// The parts that the sections of the account page share.

import type { HTMLAttributes, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/i18n';

export function Section({ title, help, children, ...native }: HTMLAttributes<HTMLElement> & { title: string; help?: string }): VNode {
  return <section {...native} class="card stack"><h2>{title}</h2>{help && <p class="help">{help}</p>}{children}</section>;
}

/** Keeps the last error of a list's actions. Unlike `useAction`, it lets the actions of several rows overlap. */
export function useRowActions(): { error: unknown; run(work: () => Promise<void>): Promise<void> } {
  const [error, setError] = useState<unknown>();
  return {
    error,
    run(work) {
      setError(undefined);
      return work().catch(setError);
    },
  };
}

interface ConfirmedButtonProps {
  readonly action: string;
  readonly label: string;
  readonly accessibleName?: string;
  readonly question: string;
  readonly confirmLabel: string;
  readonly onConfirm: () => Promise<void>;
}

/** A button that a question replaces when it is pressed. The focus moves to Cancel, and back. */
export function ConfirmedButton({ action, label, accessibleName, question, confirmLabel, onConfirm }: ConfirmedButtonProps): VNode {
  const [phase, setPhase] = useState<'idle' | 'asking' | 'canceled'>('idle');
  const opener = useRef<HTMLButtonElement>(null);
  const cancel = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    if (phase !== 'idle') (phase === 'asking' ? cancel : opener).current?.focus();
  }, [phase]);
  if (phase !== 'asking') return <Button ref={opener} small action={action} aria-label={accessibleName} onClick={() => setPhase('asking')}>{label}</Button>;
  return (
    <div class="confirm" role="alertdialog" aria-label={accessibleName ?? label}>
      <p>{question}</p>
      <div class="row end">
        <Button ref={cancel} small action="no" onClick={() => setPhase('canceled')}>{t('control.cancel')}</Button>
        <Button small variant="danger" action={`${action}-confirm`} onClick={onConfirm}>{confirmLabel}</Button>
      </div>
    </div>
  );
}
