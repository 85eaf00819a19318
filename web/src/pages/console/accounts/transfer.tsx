// Gives a leaver's scheduled meetings, recordings, bots and grants to another account.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import { consoleText } from '../../../ui/text/console';
import { runCommand } from '../keys/commands';
import { extractCredential } from '../keys/credential';
import { account } from '../session';
import { Card, Checkbox, Details, Form, TextField, api, useForm } from '../ui';
import { accountChoices, anyAccountChoices, readDomain } from './names';
import { Picker } from './picker';
import type { ChoiceSource } from './picker';

const keys = consoleText('keys/keys');
const t = consoleText('accounts/transfer');

const parts = ['meetings', 'recordings', 'bots', 'grants'] as const;
const counters = [...parts, 'skipped', 'keys', 'pending'] as const;
type Counts = Partial<Record<typeof counters[number], number>>;

/** Also accepts the bare ID of a deleted account whose name has been erased. */
const leaverChoices: ChoiceSource = {
  ...anyAccountChoices,
  search: async (text) => anyAccountChoices.search(/^u_[a-z0-9]+$/.test(text) ? `${text}@${await readDomain()}` : text),
};

const readId = ([name = '']: readonly string[]): string => name.split('@')[0]!;

/** Returns the officer's credential in a text, once the KMS has accepted it. */
async function verifyCredential(text: string): Promise<string> {
  const credential = extractCredential(text);
  if (!credential) throw new Error(keys('error.officer_required'));
  await runCommand(account, 'verify-officer', {}, credential).catch((error: unknown) => {
    throw failureOf(error).code === 'officer_required' ? new Error(keys('error.officer_required')) : error;
  });
  return credential;
}

/** Adds to `counts`. A recording whose key the KMS refuses does not hold up the others. */
async function transferRecordings(from: string, to: string, officer: string, counts: Counts): Promise<void> {
  const { transferred, encrypted } = await api.post('/admin/v1/accounts/{account}/recordings/transfer', { path: { account: from }, body: { to } });
  counts.recordings = transferred;
  const failures: unknown[] = [];
  for (const { key, details } of encrypted) {
    await runCommand(account, officer ? 'approve-transfer' : 'request-transfer', { from, to, key, details }, officer).then(({ approvalsNeeded }) => {
      const counter = approvalsNeeded > 0 ? 'pending' : 'keys';
      counts[counter] = (counts[counter] ?? 0) + 1;
    }, (error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

export function OwnershipTransfer({ leaver }: { leaver: string }): VNode {
  const form = useForm({ from: (leaver ? [leaver] : []) as readonly string[], to: [] as readonly string[], meetings: true, recordings: true, bots: true, grants: true, credential: '' });
  const [result, setResult] = useState<{ counts: Counts; isComplete: boolean }>();
  const submit = async (): Promise<void> => {
    const { values } = form;
    const [from, to, counts] = [readId(values.from), readId(values.to), {} as Counts];
    const [appliance, identity] = [{ path: { account: from }, body: { to } }, { path: { user: from }, body: { to } }];
    setResult(undefined);
    if (!parts.some((part) => values[part])) throw new Error(t('noParts'));
    const officer = values.recordings && values.credential.trim() ? await verifyCredential(values.credential) : '';
    let isComplete = false;
    try {
      if (values.meetings) {
        const { transferred, rooms = 0 } = await api.post('/admin/v1/accounts/{account}/meetings/transfer', appliance);
        counts.meetings = transferred + rooms;
      }
      if (values.bots) counts.bots = (await api.post('/v1/users/{user}/bots/transfer', identity)).transferred;
      if (values.grants) {
        counts.grants = (await api.post('/admin/v1/accounts/{account}/grants/transfer', appliance)).transferred;
        const { transferred, skipped } = await api.post('/v1/users/{user}/grants/transfer', identity);
        counts.grants += transferred;
        if (skipped) counts.skipped = skipped;
      }
      if (values.recordings) await transferRecordings(from, to, officer, counts);
      form.set({ credential: '' });
      isComplete = true;
    } finally {
      if (isComplete || Object.values(counts).some(Boolean)) setResult({ counts, isComplete });
    }
  };
  return (
    <div class="columns">
      <Card title={t('title')}>
        <Form write onSubmit={submit} submitLabel={t('submit')}>
          <Picker label={t('from')} help={t('fromHelp')} required source={leaverChoices} {...form.bind('from')} onChange={(ids) => form.set({ from: ids.slice(-1) })} />
          <Picker label={t('to')} required source={accountChoices} {...form.bind('to')} onChange={(ids) => form.set({ to: ids.slice(-1) })} />
          {parts.map((part) => <Checkbox key={part} label={t(part)} help={part === 'recordings' ? undefined : t(part === 'meetings' ? 'linksHelp' : 'secretsHelp')} {...form.bind(part)} />)}
          {form.values.recordings && <TextField label={keys('credential')} help={t('credentialHelp')} type="password" autocomplete="one-time-code" {...form.bind('credential')} />}
        </Form>
      </Card>
      <div role="status">
        {result && (
          <Card title={t(result.isComplete ? 'result' : 'partial')} description={!result.isComplete && t('partialHelp')}>
            <Details items={counters.map((name) => name in result.counts && [t(name), String(result.counts[name])] as const)} />
          </Card>
        )}
      </div>
    </div>
  );
}
