// The form controls that a guest's first load does not need.

import type { TextareaHTMLAttributes, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { joinClasses } from '../classes';
import { Checkbox, Field, useField } from './fields';
import type { FieldProps, InputProps, Native, Options } from './fields';

export function TextArea({ onChange, monospace, ...props }: FieldProps<string> & Native<TextareaHTMLAttributes> & { monospace?: boolean }): VNode {
  const [field, control] = useField(props);
  return (
    <Field {...field}>
      <textarea rows={4} spellcheck={false} {...control} class={joinClasses('input', monospace && 'mono', props.class)} onInput={(event) => onChange(event.currentTarget.value)} />
    </Field>
  );
}

/** An empty input has the value 0. */
export function NumberField({ value, onChange, min = 0, ...props }: InputProps<number>): VNode {
  const [field, control] = useField(props);
  const [typed, setTyped] = useState(String(value));
  const handleInput = (text: string): void => {
    setTyped(text);
    onChange(Number(text));
  };
  return (
    <Field {...field}>
      <input {...control} class={joinClasses('input', props.class)} type="number" min={min} value={Number(typed) === value ? typed : value} onInput={(event) => handleInput(event.currentTarget.value)} />
    </Field>
  );
}

export function FileField({ value: _value, onChange, ...props }: InputProps<File | null>): VNode {
  const [field, control] = useField(props);
  return <Field {...field}><input {...control} type="file" onChange={(event) => onChange(event.currentTarget.files?.[0] ?? null)} /></Field>;
}

/** Selects any number of options. */
export function CheckboxGroup<T extends string>({ label, help, name, value, onChange, disabled, options }: FieldProps<readonly T[]> & { name: string; options: Options<NoInfer<T>> }): VNode {
  const toggle = (option: T, checked: boolean): void => onChange(checked ? [...value, option] : value.filter((other) => other !== option));
  return (
    <fieldset class="field" name={name} disabled={disabled}>
      <legend>{label}</legend>
      {options.map(([option, text]) => <Checkbox key={option} name={`${name}.${option}`} label={text} value={value.includes(option)} onChange={(checked) => toggle(option, checked)} />)}
      {help && <p class="help">{help}</p>}
    </fieldset>
  );
}
