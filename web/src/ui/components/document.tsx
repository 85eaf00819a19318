// The form of a document that others can change too. It applies the user's changes to the current version, and shows any other change first.

import type { ComponentProps, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { failureOf } from '../../lib/api';
import { FormDialog, openDialog } from './dialog';
import type { Confirmation } from './dialog';
import { Form } from './form';
import type { FormProps, FormState } from './form';
import { showToast } from './toast';
import { useUniqueId } from '../hooks';
import { common } from '../text/common';
import { ConflictError, collectControls, describeChange } from './conflict';
import type { ControlText, FieldText } from './conflict';
import { createDraft, isEqual, listDifferences, rebaseDraft } from './draft';
import type { Draft, TextLists } from './draft';

export interface Versioned<Document> {
  readonly document: Document;
  /** The ETag. It is empty if the service is too old to send one. */
  readonly version: string;
}

/** The current document and its version, with the user's input. */
export interface Edit<Document, Values> extends Versioned<Document> {
  /** The values that the user has changed. */
  readonly changes: Partial<Values>;
  /** The document's values with those changes. */
  readonly values: Values;
}

interface Options<Document, Values, Result> {
  /** Names the form in the browser test that covers it. */
  readonly name: string;
  /** What the page has loaded. The form follows it until the user changes something. */
  readonly document: Document;
  /** Reads the current version. It is undefined for a document that does not exist yet. */
  readonly read: (() => Promise<Versioned<Document>>) | undefined;
  readonly toValues: (document: Document) => Values;
  /** Writes with the edit's version. It is called again if the server refuses that version. */
  readonly save: (edit: Edit<Document, Values>) => Promise<Result>;
  readonly initialChanges?: Partial<NoInfer<Values>>;
  /** Every list that is typed as text, so that it is merged by item. */
  readonly lists?: TextLists<NoInfer<Values>>;
  /** For values that their controls do not explain. */
  readonly fields?: { readonly [Name in keyof NoInfer<Values>]?: FieldText<NoInfer<Values>[Name]> };
  /** Replaces the toast. */
  readonly describeSaved?: (result: Result) => string;
}

export interface DocumentFormState<Values> extends FormState<Values> {
  readonly attributes: { readonly id: string; readonly 'data-document': string; readonly onSubmit: () => Promise<void> };
}

/** The user has dismissed the question of `confirmSave`. */
class Declined extends Error {}

export function ignoreDeclined(error: unknown): void {
  if (!(error instanceof Declined)) throw error;
}

const maxAttempts = 3;

export function useDocumentForm<Document, Values extends object, Result>(options: Options<Document, Values, Result>): DocumentFormState<Values> {
  const { read, toValues, save, lists, fields, describeSaved } = options;
  const id = useUniqueId();
  const loaded = toValues(options.document);
  const [own, setDraft] = useState<Draft<Values> | undefined>(options.initialChanges && createDraft(loaded, options.initialChanges));
  const draft: Draft<Values> = own ?? { base: loaded, changes: {} };
  useLayoutEffect(() => setDraft((now) => (now && Object.keys(now.changes).length > 0 ? now : undefined)), [JSON.stringify(loaded)]);
  const controls = useRef(new Map<string, ControlText>()).current;
  useLayoutEffect(() => collectControls(document.getElementById(id), controls)); // a field may be hidden when its label is needed

  const refuseConflict = async (current: Values): Promise<void> => {
    // A value that the user wants anyway may be from this form's own request, whose response was lost.
    const names = listDifferences(draft.base, current).filter((name) => !(name in draft.changes) || !isEqual(current[name], draft.changes[name]));
    if (names.length === 0) return;
    setDraft((now = draft) => rebaseDraft(now, current, lists).draft);
    await new Promise((resolve) => setTimeout(resolve)); // the other change may reveal fields
    const { replaced } = rebaseDraft(draft, current, lists);
    const lines = names.map((name) => {
      const outcome = replaced.includes(name) ? 'replaced' : name in draft.changes ? 'merged' : 'adopted';
      return describeChange(name, [draft.base[name], current[name]], outcome, fields?.[name], controls.get(name));
    });
    throw new ConflictError(await Promise.all(lines), replaced.length > 0);
  };
  const write = async (attempt: number): Promise<Result> => {
    const current = await read?.() ?? { document: options.document, version: '' };
    if (read) await refuseConflict(toValues(current.document));
    return save({ ...current, changes: draft.changes, values: { ...draft.base, ...draft.changes } }).catch((error: unknown) => {
      if (failureOf(error).code !== 'precondition_failed' || attempt === maxAttempts) throw error;
      return write(attempt + 1);
    });
  };
  const adoptSaved = (saved: Values): void => setDraft((now = draft) => {
    const typedSince = Object.entries(now.changes).filter(([name, value]) => value !== draft.changes[name as keyof Values]);
    return createDraft(saved, Object.fromEntries(typedSince) as Partial<Values>);
  });
  const submit = async (): Promise<void> => {
    try {
      const result = await write(1);
      if (!read) return;
      await read().then(({ document }) => adoptSaved(toValues(document))).catch(() => undefined); // the change may have ended the session, or restarted the server
      showToast(describeSaved?.(result) ?? common('saved'));
    } catch (error) {
      ignoreDeclined(error);
    }
  };

  const values = { ...draft.base, ...draft.changes };
  const set = (changes: Partial<Values>): void => setDraft((now = draft) => createDraft(now.base, { ...now.changes, ...changes }));
  return {
    values, set, attributes: { id, 'data-document': options.name, onSubmit: submit },
    bind: (name) => ({ name, value: values[name], onChange: (value) => set({ [name]: value } as unknown as Partial<Values>) }),
  };
}

type Bound<Props> = Omit<Props, 'onSubmit' | 'form'> & { readonly form: Pick<DocumentFormState<object>, 'attributes'> };

export function DocumentForm({ form, ...props }: Bound<FormProps>): VNode {
  return <Form write {...props} {...form.attributes} />;
}

export function DocumentDialog({ form, ...props }: Bound<ComponentProps<typeof FormDialog>>): VNode {
  return <FormDialog {...props} {...form.attributes} />;
}

/** Asks during the `save` of a DocumentForm, and settles as `run` does, so that the form shows a refusal. The form keeps its input if the user declines. */
export function confirmSave<Result>({ name, title, message, label, run }: Omit<Confirmation, 'run' | 'danger' | 'done'> & { run: () => Promise<Result> }): Promise<Result> {
  return new Promise((resolve, reject) => {
    let result: Promise<Result> | undefined;
    const submit = (): Promise<unknown> => (result = run()).catch(() => undefined);
    openDialog(
      <FormDialog name={name} title={title} submitLabel={label} danger onSubmit={submit}><div>{message}</div></FormDialog>,
      () => (result ? resolve(result) : reject(new Declined())),
    );
  });
}
