// The dialogs that rename, transfer and delete a recording.

import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { maxTitleLength } from '../../../lib/recordings/details';
import { Button } from '../../../ui/components/button';
import { FormDialog, openDialog, useCloseDialog } from '../../../ui/components/dialog';
import { TextField } from '../../../ui/components/fields';
import { useForm } from '../../../ui/components/form';
import { useEventListener } from '../../../ui/hooks';
import { t } from '../../../ui/text/recordinglist';
import type { EntryModel, ListContext } from './entrymodel';

export interface EntryProps { readonly item: EntryModel; readonly title: string }

export interface RecordingProps { readonly list: ListContext; readonly title: string }

/** A button that opens its child over the list. */
export function DialogButton({ action, label, children }: { action: string; label: string; children: VNode }): VNode {
  return <Button small action={action} onClick={() => openDialog(children)}>{label}</Button>;
}

/** Closes the dialog with its list, so that nothing decrypted stays on the screen after a sign-out. */
export function useCloseWithList(list: ListContext): void {
  useEventListener(list.signal, 'abort', useCloseDialog());
}

interface ChangeDialogProps {
  readonly list: ListContext;
  readonly name: string;
  readonly title: string;
  readonly submitLabel: string;
  readonly danger?: boolean;
  readonly onSubmit: () => Promise<void>;
  readonly children: ComponentChildren;
}

function ChangeDialog({ list, onSubmit, ...dialog }: ChangeDialogProps): VNode {
  useCloseWithList(list);
  return <FormDialog {...dialog} class="recording-form" submit={{ action: 'confirm' }} onSubmit={() => onSubmit().finally(() => list.refresh())} />;
}

export function RenameDialog({ list, title, onRename }: RecordingProps & { onRename: (title: string) => Promise<void> }): VNode {
  const form = useForm({ title });
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.select(), []);
  return (
    <ChangeDialog list={list} name="recording-rename" title={t('library.rename')} submitLabel={t('library.save')} onSubmit={() => onRename(form.values.title)}>
      <TextField ref={input} id="recording-title" label={t('library.rename.label')} maxLength={maxTitleLength} autofocus {...form.bind('title')} />
    </ChangeDialog>
  );
}

export function TransferDialog({ list, title, onTransfer }: RecordingProps & { onTransfer: (email: string) => Promise<void> }): VNode {
  const form = useForm({ email: '' });
  return (
    <ChangeDialog list={list} name="recording-transfer" title={t('library.transfer')} submitLabel={t('library.transfer')} onSubmit={() => onTransfer(form.values.email)}>
      <strong>{title}</strong>
      <TextField id="recording-owner" type="email" label={t('library.transfer.label')} help={t('library.transfer.help')} maxLength={254} required autofocus {...form.bind('email')} />
    </ChangeDialog>
  );
}

export function DeleteDialog({ list, title, onDelete }: RecordingProps & { onDelete: () => Promise<void> }): VNode {
  return (
    <ChangeDialog list={list} name="recording-delete" title={t('library.delete.title')} submitLabel={t('library.delete')} danger onSubmit={onDelete}>
      <strong>{title}</strong>
      <p class="help">{t('library.delete.help')}</p>
    </ChangeDialog>
  );
}

/** Removes a recording that another account has shared from the user's list. */
export function RemoveSharedDialog({ list, title, id }: RecordingProps & { id: string }): VNode {
  return (
    <ChangeDialog list={list} name="recording-delete" title={t('library.leave')} submitLabel={t('library.leave')} danger onSubmit={() => list.library.leave(id)}>
      <strong>{title}</strong>
      <p class="help">{t('library.leave.help')}</p>
    </ChangeDialog>
  );
}
