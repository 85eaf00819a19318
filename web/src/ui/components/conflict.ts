// Describes another person's change of a document in the words of the form that edits it.

import { conflictText as t } from '../text/conflict';
import type { ErrorDescription } from './feedback';

/** Replaces what the form's control says about a value. */
export interface FieldText<T> {
  readonly label?: string;
  readonly format?: (value: T) => string | Promise<string>;
}

/** The label of a control, and those of its options by value. */
export interface ControlText {
  readonly label: string;
  readonly options: Map<string, string>;
}

/** Nothing was saved, because the document has changed. Each line of the message is one change. */
export class ConflictError extends Error {
  /** Saving again replaces one of the changes. */
  private readonly replaces: boolean;

  constructor(lines: readonly string[], replaces: boolean) {
    super(lines.join('\n'));
    this.replaces = replaces;
  }

  describe(): ErrorDescription {
    return { summary: t('title'), hint: t(this.replaces ? 'replacingHint' : 'hint'), detail: this.message };
  }
}

/** What the form has done with another person's change of a value. */
type Outcome = 'adopted' | 'merged' | 'replaced';

const maxValueLength = 200;

const readLabel = (control: HTMLInputElement): string => (control.labels?.[0]?.querySelector('span')?.firstChild ?? control.labels?.[0])?.textContent ?? '';

/** Adds the controls that a form shows now, by name. */
export function collectControls(form: HTMLElement | null, known: Map<string, ControlText>): void {
  for (const control of form?.querySelectorAll<HTMLInputElement>('input[name], select[name], textarea[name]') ?? []) {
    const options = new Map([...control.querySelectorAll('option')].map((option) => [option.value, option.text]));
    known.set(control.name, { label: readLabel(control), options });
    const group = control.closest<HTMLElement>('fieldset[name]'); // of checkboxes
    const name = group?.getAttribute('name');
    if (!name) continue;
    const choices = (known.get(name)?.options ?? new Map<string, string>()).set(control.name.slice(name.length + 1), readLabel(control));
    known.set(name, { label: group?.querySelector('legend')?.textContent ?? name, options: choices });
  }
}

function formatValue(value: unknown, options?: ControlText['options']): string {
  if (typeof value === 'boolean') return t(value ? 'on' : 'off');
  if (typeof value === 'number') return String(value); // as its field shows it
  if (typeof value === 'string') return options?.get(value) ?? value.replaceAll('\n', ', ');
  return Object.values(value ?? {}).map((item) => formatValue(item, options)).filter(Boolean).join(', ');
}

/** Returns one line of a ConflictError. */
export async function describeChange<T>(name: string, values: readonly [before: T, after: T], outcome: Outcome, field: FieldText<T> = {}, control?: ControlText): Promise<string> {
  const [before = '', after = ''] = await Promise.all(values.map(async (value) => {
    const text = field.format ? await field.format(value) : formatValue(value, control?.options);
    return text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text || t('empty');
  }));
  return t(outcome, { label: field.label ?? (control?.label || name), before, after });
}
