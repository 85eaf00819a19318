// The shared form and fields, with the settings that all account pages use.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { TextField } from '../../ui/components/fields';
import type { TextFieldProps } from '../../ui/components/fields';
import { Form } from '../../ui/components/form';
import type { FormProps } from '../../ui/components/form';
import { t } from '../../ui/text/account';

/** A page's only form. Its first empty field gets the focus, except on a touch screen, whose keyboard would cover the page. */
export function PageForm({ submit, ...props }: FormProps): VNode {
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (matchMedia('(hover: hover)').matches) [...form.current?.querySelectorAll('input') ?? []].find(({ value }) => value === '')?.focus();
  }, []);
  return <Form {...props} ref={form} validate submit={{ large: true, ...submit }} />;
}

/** One of several forms on a page. */
export function SectionForm(props: FormProps): VNode {
  return <Form {...props} validate submit={{ variant: undefined }} />;
}

/** A field whose ID is its name, and whose value the keyboard does not correct. */
export function RequiredField(props: TextFieldProps): VNode {
  return <TextField id={props.name} required maxLength={256} autocapitalize="off" autoCorrect="off" {...props} />;
}

type LabelledProps = Omit<TextFieldProps, 'label'>;

export function EmailField(props: LabelledProps): VNode {
  return <RequiredField label={t('account.email')} type="email" autocomplete="username" {...props} />;
}

export function NameField(props: LabelledProps): VNode {
  return <TextField id={props.name} label={t('start.name')} autocomplete="name" required maxLength={64} {...props} />;
}

export function NewPasswordField(props: TextFieldProps): VNode {
  return <RequiredField help={t('account.password.help')} autocomplete="new-password" {...props} />;
}

/** Names the account for password managers, in a form without an email field. */
export function HiddenUsername({ email }: { email: string }): VNode {
  return <input type="email" name="email" autocomplete="username" value={email} readOnly hidden />;
}
