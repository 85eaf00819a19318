// Forms and their fields: `const form = useForm({ name: '' })`, then `<TextField label=… {...form.bind('name')} />`.

import type { ComponentChildren, VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { useCanWrite } from '../../pages/console/page';
import { ErrorNotice } from './feedback';
import { useAction } from './query';
import { common } from './text';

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

export interface FormProps {
  /** A rejection is shown in the form, which keeps its values. */
  readonly onSubmit: () => unknown;
  readonly submitLabel?: string;
  readonly danger?: boolean;
  /** The form changes something, and is disabled on a read-only page. */
  readonly write?: boolean;
  /** Buttons before the submit button. */
  readonly buttons?: ComponentChildren;
  readonly children?: ComponentChildren;
}

export function Form({ onSubmit, submitLabel, danger, write, buttons, children }: FormProps): VNode {
  const action = useAction();
  const readOnly = !useCanWrite() && write;
  const submit = (event: Event): void => {
    event.preventDefault();
    void action.run(onSubmit);
  };
  return (
    <form class="form" onSubmit={submit}>
      <fieldset class="stack" disabled={readOnly}>{children}</fieldset>
      <ErrorNotice error={action.error} />
      {!readOnly && (
        <div class="row buttons">
          {buttons}
          <button type="submit" class={`button ${danger ? 'danger solid' : 'primary'}`} aria-busy={action.busy} data-action="submit">{submitLabel ?? common('save')}</button>
        </div>
      )}
    </form>
  );
}

interface FieldProps<T> extends Binding<T> {
  readonly label: string;
  readonly help?: string;
  readonly required?: boolean;
  readonly disabled?: boolean;
}

interface ControlAttributes { id: string; name: string; required?: boolean; disabled?: boolean; 'aria-describedby'?: string }

function Field<T>({ field, control }: { field: FieldProps<T>; control: (attributes: ControlAttributes) => VNode }): VNode {
  const id = useId();
  const { label, help, name, required, disabled } = field;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {control({ id, name, required, disabled, 'aria-describedby': help && `${id}-help` })}
      {help && <p class="help" id={`${id}-help`}>{help}</p>}
    </div>
  );
}

interface TextFieldProps extends FieldProps<string> {
  readonly type?: 'text' | 'email' | 'password' | 'url' | 'date' | 'datetime-local' | 'search';
  readonly placeholder?: string;
  readonly autocomplete?: string;
  readonly pattern?: string;
  readonly maxLength?: number;
}

export function TextField(props: TextFieldProps): VNode {
  const { type = 'text', value, onChange, placeholder, autocomplete = 'off', pattern, maxLength } = props;
  return <Field field={props} control={(attributes) => (
    <input {...attributes} {...{ type: type as 'text', value, placeholder, autocomplete, pattern, maxLength }} spellcheck={false} onInput={(event) => onChange(event.currentTarget.value)} />
  )} />;
}

export function TextArea(props: FieldProps<string> & { rows?: number; placeholder?: string; monospace?: boolean }): VNode {
  const { value, onChange, rows = 4, placeholder, monospace } = props;
  return <Field field={props} control={(attributes) => (
    <textarea {...attributes} {...{ value, rows, placeholder }} class={monospace ? 'mono' : undefined} spellcheck={false} onInput={(event) => onChange(event.currentTarget.value)} />
  )} />;
}

/** An empty input has the value 0. */
export function NumberField(props: FieldProps<number> & { min?: number; max?: number; step?: number }): VNode {
  const { value, onChange, min = 0, max, step } = props;
  const [typed, setTyped] = useState(String(value));
  const handleInput = (text: string): void => {
    setTyped(text);
    onChange(Number(text));
  };
  return <Field field={props} control={(attributes) => (
    <input {...attributes} {...{ min, max, step }} type="number" value={Number(typed) === value ? typed : value} onInput={(event) => handleInput(event.currentTarget.value)} />
  )} />;
}

export type Options<T extends string> = readonly (readonly [value: T, label: string])[];

export function SelectField<T extends string>(props: FieldProps<T> & { options: Options<NoInfer<T>> }): VNode {
  const { value, onChange, options } = props;
  return <Field field={props} control={(attributes) => (
    <select {...attributes} value={value} onChange={(event) => onChange(event.currentTarget.value as T)}>
      {options.map(([option, label]) => <option key={option} value={option}>{label}</option>)}
    </select>
  )} />;
}

export function Checkbox({ label, help, name, value, onChange, disabled }: FieldProps<boolean>): VNode {
  return (
    <label class="checkbox">
      <input type="checkbox" name={name} checked={value} disabled={disabled} onChange={(event) => onChange(event.currentTarget.checked)} />
      <span>{label}{help && <span class="help">{help}</span>}</span>
    </label>
  );
}

/** Selects any number of options. */
export function CheckboxGroup<T extends string>({ label, help, name, value, onChange, disabled, options }: FieldProps<readonly T[]> & { options: Options<NoInfer<T>> }): VNode {
  const toggle = (option: T, checked: boolean): void => onChange(checked ? [...value, option] : value.filter((other) => other !== option));
  return (
    <fieldset class="field" disabled={disabled}>
      <legend>{label}</legend>
      {options.map(([option, text]) => <Checkbox key={option} name={`${name}.${option}`} label={text} value={value.includes(option)} onChange={(checked) => toggle(option, checked)} />)}
      {help && <p class="help">{help}</p>}
    </fieldset>
  );
}

export function FileField(props: FieldProps<File | null> & { accept?: string }): VNode {
  return <Field field={props} control={(attributes) => (
    <input {...attributes} type="file" accept={props.accept} onChange={(event) => props.onChange(event.currentTarget.files?.[0] ?? null)} />
  )} />;
}

/** Splits the text of a list field at commas and white space. */
export function splitList(text: string): string[] {
  return text.split(/[\s,\u3001]+/).filter(Boolean);
}
