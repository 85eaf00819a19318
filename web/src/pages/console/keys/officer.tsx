// The dialog of a decision that needs a KMS officer, and the state that the pages about keys load.

import type { ComponentChildren, VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { failureOf } from '../../../lib/api';
import { hasRole } from '../accounts/names';
import { account } from '../session';
import { FormDialog, TextField, accountRoles, useForm, useQuery } from '../ui';
import type { Query } from '../ui';
import { runCommand } from './commands';
import type { KmsState } from './commands';
import type { Page } from '../page';

const t = consoleText('keys/keys');

const keyViewers = accountRoles({ write: ['admin', 'compliance', 'security', 'operator'] });

export const keyAccess: Page['access'] = (principal) => (principal.features.includes('kms') ? keyViewers(principal) : 'none');

export const canChangeKeys = (): boolean => hasRole('security', 'operator');

export function useKmsState(): Query<KmsState> {
  return useQuery(() => runCommand(account, 'get-state', {}), [], 15_000);
}

interface OfficerDialogProps {
  readonly title: string;
  readonly submitLabel: string;
  readonly danger?: boolean;
  readonly onSubmit: (credential: string) => Promise<unknown>;
  readonly children: ComponentChildren;
}

/** Asks for the credential each time, so that the browser never stores it. */
export function OfficerDialog({ onSubmit, children, ...dialog }: OfficerDialogProps): VNode {
  const form = useForm({ credential: '' });
  const submit = (): Promise<unknown> => onSubmit(form.values.credential.trim()).catch((error: unknown) => {
    const { code } = failureOf(error);
    const translated = t.value('error', code);
    throw translated === code ? error : new Error(translated);
  });
  return (
    <FormDialog {...dialog} onSubmit={submit}>
      {children}
      <TextField label={t('credential')} help={t('credentialHelp')} type="password" autocomplete="one-time-code" required {...form.bind('credential')} />
    </FormDialog>
  );
}
