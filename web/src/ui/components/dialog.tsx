// Modal dialogs. Render one with `onClose`, or pass it to `openDialog`.

import { Fragment, cloneElement, createContext } from 'preact';
import type { ComponentChildren, DialogHTMLAttributes, VNode } from 'preact';
import { useContext, useLayoutEffect, useRef } from 'preact/hooks';
import { joinClasses } from '../classes';
import { useStore, useUniqueId } from '../hooks';
import { t } from '../i18n';
import { Signal } from '../signal';
import { Button, IconButton } from './button';
import { Form } from './form';
import type { FormProps } from './form';
import { showToast } from './toast';

const current = new Signal<{ id: number; content: VNode; onClosed?: () => void } | null>(null);
const CloseContext = createContext<() => void>(closeDialog);
let lastId = 0;

/** Shows a dialog in the DialogHost, replacing the previous one. `onClosed` is called however it ends. */
export function openDialog(content: VNode, onClosed?: () => void): void {
  closeDialog();
  current.set({ id: ++lastId, content, onClosed });
}

export function closeDialog(): void {
  const dialog = current.get();
  current.set(null);
  dialog?.onClosed?.();
}

/** Returns the function that closes the enclosing dialog of `openDialog`. */
export function useCloseDialog(): () => void {
  return useContext(CloseContext);
}

export function DialogHost(): VNode | null {
  const dialog = useStore(current);
  if (!dialog) return null;
  const closeIfCurrent = (): void => {
    if (current.get() === dialog) closeDialog();
  };
  // A copy renders again with the host, as when the language changes.
  return <CloseContext.Provider value={closeIfCurrent}><Fragment key={dialog.id}>{cloneElement(dialog.content)}</Fragment></CloseContext.Provider>;
}

interface CommonProps {
  /** A language-independent name, rendered as data-dialog. */
  readonly name?: string;
  readonly title: string;
  readonly wide?: boolean;
  /** A closed dialog keeps its element and the state of its children. */
  readonly open?: boolean;
  /** Called when the user has closed the dialog, but not when it is unmounted or `open` changes. */
  readonly onClose?: () => void;
}

export interface DialogProps extends CommonProps, Omit<DialogHTMLAttributes, keyof CommonProps | 'ref' | 'onCancel' | 'onPointerDown'> {
  readonly class?: string;
  /** Selectors for the element that gets the focus, in order of preference. */
  readonly initialFocus?: readonly string[];
  /** Whether a click on the backdrop closes the dialog, which is the default. */
  readonly lightDismiss?: boolean;
}

function isOnBackdrop({ target, currentTarget, clientX, clientY }: PointerEvent): boolean {
  if (target !== currentTarget) return false;
  const { left, right, top, bottom } = (target as Element).getBoundingClientRect();
  return clientX < left || clientX > right || clientY < top || clientY > bottom;
}

export function Dialog({ name, title, wide, open = true, onClose, initialFocus = [], lightDismiss = true, children, ...native }: DialogProps): VNode {
  const element = useRef<HTMLDialogElement>(null);
  const isShown = useRef(false);
  const titleId = useUniqueId();
  const closeInHost = useCloseDialog();

  useLayoutEffect(() => {
    const dialog = element.current;
    if (!open || !dialog) return;
    dialog.showModal();
    isShown.current = true;
    initialFocus.map((selector) => dialog.querySelector<HTMLElement>(selector)).find(Boolean)?.focus();
    return () => {
      isShown.current = false;
      dialog.close(); // returns the focus to the opener
      // The opener may be gone, as after deleting its row.
      setTimeout(() => document.activeElement === document.body && document.querySelector<HTMLElement>('main[tabindex]')?.focus({ preventScroll: true }));
    };
  }, [open]);

  // The close event arrives a frame late, when the dialog may have been opened again, so it is only the fallback.
  const dismiss = (): void => {
    if (!isShown.current) return;
    isShown.current = false;
    element.current?.close();
    (onClose ?? closeInHost)();
  };
  const handleCancel = (event: Event): void => {
    if (event.target !== event.currentTarget) return; // a file input's cancel event bubbles
    event.preventDefault();
    dismiss();
  };
  return (
    <dialog {...native} ref={element} class={joinClasses('dialog', wide && 'wide', native.class)} data-dialog={name} aria-labelledby={titleId}
      onCancel={handleCancel} onClose={(event) => event.currentTarget.open || dismiss()} onPointerDown={(event) => lightDismiss && isOnBackdrop(event) && dismiss()}>
      <header class="dialog-head"><h2 id={titleId}>{title}</h2><IconButton icon="close" label={t('control.close')} action="close" onClick={dismiss} /></header>
      <div class="dialog-body">{children}</div>
    </dialog>
  );
}

const formFocus = ['form :is(input, select, textarea):enabled', '[data-action="cancel"]'];

/** A dialog that closes when its form has been submitted successfully. A click on the backdrop does not discard the input. */
export function FormDialog({ name, title, wide, open, onClose, onSubmit, cancelLabel, ...form }: CommonProps & Omit<FormProps, 'buttons'> & Pick<Confirmation, 'cancelLabel'>): VNode {
  const closeInHost = useCloseDialog();
  const close = onClose ?? closeInHost;
  const submit = async (): Promise<void> => {
    await onSubmit();
    close();
  };
  return (
    <Dialog {...{ name, title, wide, open }} onClose={close} initialFocus={formFocus} lightDismiss={false}>
      <Form {...form} onSubmit={submit} buttons={<Button action="cancel" onClick={() => close()}>{cancelLabel ?? t('control.cancel')}</Button>} />
    </Dialog>
  );
}

export interface Confirmation {
  readonly name?: string;
  readonly title: string;
  /** The consequences. */
  readonly message: ComponentChildren;
  /** The verb on the confirming button. */
  readonly label: string;
  /** Replaces Cancel where the action is itself a cancellation. */
  readonly cancelLabel?: string;
  readonly danger?: boolean;
  readonly run: () => Promise<unknown>;
  /** A toast to show afterwards. */
  readonly done?: string;
}

/** Asks before running an action. The focus starts on Cancel. */
export function confirmAction({ name, title, message, label, cancelLabel, danger = true, run, done }: Confirmation): void {
  const submit = async (): Promise<void> => {
    await run();
    if (done) showToast(done);
  };
  openDialog(<FormDialog name={name} title={title} submitLabel={label} cancelLabel={cancelLabel} danger={danger} onSubmit={submit}><div>{message}</div></FormDialog>);
}
