// Forms: `const form = useForm({ name: '' })`, then `<TextField label=… {...form.bind('name')} />` inside a `<Form>`.

import { createContext } from 'preact';
import type { ComponentChildren, FormHTMLAttributes, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../i18n';
import { useCanWrite } from './access';
import { Button } from './button';
import type { ButtonProps } from './button';
import { ErrorNotice } from './feedback';
import { useAction } from './query';

export interface Binding<T> {
  readonly name: string;
  readonly value: T;
  readonly onChange: (value: T) => void;
}

export interface FormState<Values> {
  readonly values: Values;
  set(changes: Partial<Values>): void;
  bind<Name extends keyof Values & string>(name: Name): Binding<Values[Name]>;
}

export function useForm<Values extends object>(initial: Values): FormState<Values> {
  const [values, setValues] = useState(initial);
  const set = (changes: Partial<Values>): void => setValues((previous) => ({ ...previous, ...changes }));
  return { values, set, bind: (name) => ({ name, value: values[name], onChange: (value) => setValues((previous) => ({ ...previous, [name]: value })) }) };
}

type FieldError = readonly [input: HTMLInputElement, message: string];

/** The inputs that failed the validation of the enclosing form. */
export const FieldErrors = createContext<readonly FieldError[]>([]);

function validateInputs(form: HTMLFormElement): FieldError[] {
  const inputs = [...form.querySelectorAll('input')].filter((input) => input.willValidate && !input.closest('[hidden]'));
  return [
    ...inputs.filter((input) => input.required && !input.value.trim()).map((input): FieldError => [input, t('account.missing')]),
    ...inputs.filter((input) => input.type === 'email' && input.validity.typeMismatch).map((input): FieldError => [input, t('account.email.bad')]),
  ];
}

export interface FormProps extends Omit<FormHTMLAttributes, 'onSubmit' | 'onInput' | 'onClose' | 'name' | 'title' | 'role'> {
  /** A rejection is shown in the form, which keeps its values. */
  readonly onSubmit: () => unknown;
  readonly submitLabel?: string;
  readonly submit?: ButtonProps;
  readonly danger?: boolean;
  /** The form changes something, and is disabled on a read-only page. */
  readonly write?: boolean;
  /** Replaces the browser's validation: missing values and malformed email addresses are reported at their fields, in the page's language. */
  readonly validate?: boolean;
  /** Buttons before the submit button. */
  readonly buttons?: ComponentChildren;
  /** Content below the submit button. */
  readonly footer?: ComponentChildren;
}

export function Form({ onSubmit, submitLabel, submit, danger, write, validate, buttons, footer, children, ...native }: FormProps): VNode {
  const action = useAction();
  const [errors, setErrors] = useState<readonly FieldError[]>([]);
  if (!useCanWrite() && write) return <form><fieldset class="stack" disabled>{children}</fieldset></form>;

  const handleSubmit = (event: Event): void => {
    event.preventDefault();
    event.stopPropagation(); // a dialog's form may be nested in another form
    const found = validate ? validateInputs(event.currentTarget as HTMLFormElement) : [];
    setErrors(found);
    if (!found[0]) return void action.run(onSubmit);
    action.clearError();
    found[0][0].focus();
  };
  const clearFieldError = ({ target }: Event): void => {
    if (errors.some(([input]) => input === target)) setErrors(errors.filter(([input]) => input !== target));
  };
  const button = (
    <Button type="submit" variant={danger ? 'danger' : 'primary'} action="submit" busy={action.busy} {...submit}>
      {action.busy && <span class="spinner" />}{submitLabel ?? t('account.save')}
    </Button>
  );
  return (
    <form class="stack" noValidate={validate} {...native} onSubmit={handleSubmit} onInput={clearFieldError}>
      <FieldErrors.Provider value={errors}>{children}</FieldErrors.Provider>
      <ErrorNotice error={action.error} />
      {buttons ? <div class="row end buttons">{buttons}{button}</div> : button}
      {footer}
    </form>
  );
}
