// The dialog of a decision that needs a KMS officer, and the state that the pages about keys load.

import type { ComponentChildren, VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { failureOf } from '../../../lib/api';
import { hasRole } from '../accounts/names';
import { account } from '../session';
import { FormDialog, Notice, TextField, accountRoles, pageLink, useForm, useQuery } from '../ui';
import type { DocumentFormState, Query } from '../ui';
import { runCommand } from './commands';
import type { KmsState } from './commands';
import { extractCredential } from './credential';
import type { Page } from '../page';

const t = consoleText('keys/keys');

const keyViewers = accountRoles({ write: ['admin', 'compliance', 'security', 'operator'] });

export const keyAccess: Page['access'] = (principal) => (principal.features.includes('kms') ? keyViewers(principal) : 'none');

export const canChangeKeys = (): boolean => hasRole('security', 'operator');

export function useKmsState(pollMs = 15_000): Query<KmsState> {
  return useQuery(() => runCommand(account, 'get-state', {}), [], pollMs);
}

export const countRequiredOfficers = (state: KmsState): number => (state.singleAdministrator ? 1 : 2);

export const hasOfficers = (state: KmsState): boolean => (state.officers?.length ?? 0) >= countRequiredOfficers(state);

/** Says that one officer decides alone, or that too few are appointed. */
export function QuorumNotice({ state }: { state: KmsState }): VNode | null {
  if (state.singleAdministrator) return <Notice title={t('singleTitle')}>{t('singleMessage')}</Notice>;
  if (state.acceptsSetupCode) return <Notice><a href={pageLink('setup')}>{t('useSetupGuide')}</a></Notice>;
  return hasOfficers(state) ? null : <Notice tone="warning"><a href={pageLink('officers')}>{t('needsOfficers')}</a></Notice>;
}

interface OfficerDialogProps extends Partial<Omit<DocumentFormState<object>['attributes'], 'onSubmit'>> {
  readonly title: string;
  readonly submitLabel: string;
  readonly danger?: boolean;
  readonly onSubmit: (credential: string) => Promise<unknown>;
  readonly children: ComponentChildren;
}

/** Asks for the credential each time, so that the browser never stores it. */
export function OfficerDialog({ onSubmit, children, ...dialog }: OfficerDialogProps): VNode {
  const form = useForm({ credential: '' });
  const submit = (): Promise<unknown> => onSubmit(extractCredential(form.values.credential) ?? '').catch((error: unknown) => {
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
