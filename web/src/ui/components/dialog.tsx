// Modal dialogs. `openDialog(<FormDialog …/>)` shows one; a dialog that opens another is replaced by it.

import { Fragment, cloneElement, createContext } from 'preact';
import type { ComponentChildren, VNode } from 'preact';
import { useContext, useId, useLayoutEffect, useRef } from 'preact/hooks';
import { Signal, useSignal } from '../signal';
import { Button, CopyValue } from './button';
import { Notice, showToast } from './feedback';
import { Form } from './form';
import type { FormProps } from './form';
import { common } from './text';

const current = new Signal<{ id: number; content: VNode } | null>(null);
const CloseContext = createContext<() => void>(closeDialog);
let lastId = 0;

export function openDialog(content: VNode): void {
  current.set({ id: ++lastId, content });
}

export function closeDialog(): void {
  current.set(null);
}

export function DialogHost(): VNode | null {
  const dialog = useSignal(current);
  if (!dialog) return null;
  const closeIfCurrent = (): void => {
    if (current.get() === dialog) closeDialog();
  };
  // A copy renders again with the host, as when the language changes.
  return <CloseContext.Provider value={closeIfCurrent}><Fragment key={dialog.id}>{cloneElement(dialog.content)}</Fragment></CloseContext.Provider>;
}

interface DialogProps { readonly title: string; readonly wide?: boolean; readonly children?: ComponentChildren }

function Modal({ title, wide, children }: DialogProps): VNode {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const close = useContext(CloseContext);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLElement>('form :is(input, select, textarea):enabled')?.focus();
    return () => {
      dialog?.close(); // returns the focus to the opener
      // The opener may be gone, as after deleting its row.
      setTimeout(() => document.activeElement === document.body && document.querySelector('main')?.focus({ preventScroll: true }));
    };
  }, []);
  return <dialog ref={element} class={wide ? 'wide' : undefined} aria-labelledby={titleId} onClose={close}><h2 id={titleId}>{title}</h2>{children}</dialog>;
}

/** A dialog that shows information. */
export function Dialog({ children, ...props }: DialogProps): VNode {
  const close = useContext(CloseContext);
  return <Modal {...props}>{children}<div class="row buttons"><Button action="close" onClick={close}>{common('close')}</Button></div></Modal>;
}

/** A dialog that closes when its form has been submitted successfully. */
export function FormDialog({ title, wide, onSubmit, ...form }: DialogProps & Omit<FormProps, 'buttons'>): VNode {
  const close = useContext(CloseContext);
  const submit = async (): Promise<void> => {
    await onSubmit();
    close();
  };
  return <Modal title={title} wide={wide}><Form {...form} onSubmit={submit} buttons={<Button action="cancel" onClick={close}>{common('cancel')}</Button>} /></Modal>;
}

export interface Confirmation {
  readonly title: string;
  /** The consequences. */
  readonly message: ComponentChildren;
  /** The verb on the confirming button. */
  readonly label: string;
  readonly danger?: boolean;
  readonly run: () => Promise<unknown>;
  /** A toast to show afterwards. */
  readonly done?: string;
}

/** Asks before running an action. The focus starts on Cancel. */
export function confirmAction({ title, message, label, danger = true, run, done }: Confirmation): void {
  const submit = async (): Promise<void> => {
    await run();
    if (done) showToast(done);
  };
  openDialog(<FormDialog title={title} submitLabel={label} danger={danger} onSubmit={submit}><div>{message}</div></FormDialog>);
}

/** Shows a secret that the server returns only once. */
export function showSecret(title: string, secret: string, explanation?: ComponentChildren): void {
  openDialog(<Dialog title={title}>{explanation && <div>{explanation}</div>}<CopyValue value={secret} /><Notice tone="warning">{common('secretOnce')}</Notice></Dialog>);
}
