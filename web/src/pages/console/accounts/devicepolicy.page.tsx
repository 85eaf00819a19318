import type { VNode } from 'preact';
import { failureOf } from '../../../lib/api';
import { language } from '../../../ui/language';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import {
  Button, Card, CopyValue, DataTable, Dialog, DocumentForm, FormDialog, Loaded, PageHeader, SelectField, TextField, api, common, confirmAction,
  confirmSave, definePage, formatDate, openDialog, useDocumentForm, useForm, useQuery,
} from '../ui';
import { SecretNotice } from '../ui/secret';
import { readClientOrigin } from './names';
import { administrators } from './parts';

const t = consoleText('accounts/devicepolicy');

const lockTimeouts = [0, 60, 300, 900, 1800, 3600, 14_400];

function explainLockout(error: unknown): never {
  throw failureOf(error).code === 'would_lock_out' ? new Error(t('lockout')) : error;
}

function describeTimeout(seconds: number): string {
  const time = (seconds / 60).toLocaleString(language(), { style: 'unit', unit: 'minute', unitDisplay: 'long' });
  return seconds === 0 ? t('lock.off') : t('lock.after', { time });
}

function PolicyForm({ policy }: { policy: Identity['DevicePolicy'] }): VNode {
  const form = useDocumentForm({
    name: 'device-policy', document: policy, read: () => api.read('/v1/device-policy'),
    toValues: ({ lockSeconds, unmanaged }) => ({ lockSeconds: String(lockSeconds), unmanaged }),
    fields: { lockSeconds: { format: (seconds) => describeTimeout(Number(seconds)) } },
    save({ values, version }) {
      const body = { ...values, lockSeconds: Number(values.lockSeconds) };
      const savePolicy = (signOut: boolean): Promise<unknown> => api.put('/v1/device-policy', { query: { signOut }, body, version }).catch(explainLockout);
      return savePolicy(false).catch(async (error: unknown) => {
        if (failureOf(error).code !== 'would_sign_out') throw error;
        const { unmanaged: count } = await api.get('/v1/enrollment-tokens');
        return confirmSave({ title: t('blockTitle'), message: t('blockMessage', { count }), label: t('unmanaged.block'), run: () => savePolicy(true) });
      });
    },
  });
  const timeouts = [...new Set([...lockTimeouts, policy.lockSeconds, Number(form.values.lockSeconds)])].sort((a, b) => a - b);
  return (
    <DocumentForm form={form}>
      <SelectField label={t('lock')} help={t('lockHelp')} options={timeouts.map((seconds) => [String(seconds), describeTimeout(seconds)])} {...form.bind('lockSeconds')} />
      <SelectField label={t('unmanaged')} help={t('unmanagedHelp')}
        options={(['allow', 'restrict', 'block'] as const).map((access) => [access, t(`unmanaged.${access}`)])} {...form.bind('unmanaged')} />
    </DocumentForm>
  );
}

/** The browser fetches the configuration again only when its hash changes. */
function formatBrowserPolicy({ id, token }: Identity['EnrollmentToken'], clientOrigin: string): string {
  const source = { managed_configuration_url: `${clientOrigin}/api/v1/managed-configuration?token=${token}`, managed_configuration_hash: id };
  return JSON.stringify({ ManagedConfigurationPerOrigin: [...new Set([clientOrigin, location.origin])].map((origin) => ({ origin, ...source })) });
}

function CreateDialog(): VNode {
  const form = useForm({ name: '' });
  const createToken = async (): Promise<void> => {
    const origin = await readClientOrigin();
    const created = await api.post('/v1/enrollment-tokens', { body: form.values });
    openDialog(
      <Dialog wide lightDismiss={false} title={created.name}>
        <p>{t('browserPolicy')}</p>
        <CopyValue value={formatBrowserPolicy(created, origin)} />
        <p>{t('link')}</p>
        <CopyValue value={`${origin}/#enroll=${created.token}`} />
        <SecretNotice />
      </Dialog>,
    );
  };
  return (
    <FormDialog title={t('create')} submitLabel={common('create')} onSubmit={createToken}>
      <TextField label={common('name')} help={t('nameHelp')} required maxLength={64} {...form.bind('name')} />
    </FormDialog>
  );
}

function revokeToken({ id, name, devices }: Identity['EnrollmentToken']): void {
  confirmAction({
    title: t('revokeTitle', { name }), message: t('revokeMessage', { count: devices }), label: t('revoke'),
    run: () => api.delete('/v1/enrollment-tokens/{id}', { path: { id }, query: { signOut: true } }).catch(explainLockout),
  });
}

function TokenList({ tokens, unmanaged }: Identity['EnrollmentTokens']): VNode {
  return (
    <>
      <DataTable label={t('tokens')} rows={tokens} rowKey={({ id }) => id} empty={t('empty')}
        columns={[
          { header: common('name'), cell: ({ name, ended }) => <><strong>{name}</strong>{ended && <div class="help">{t('ended')}</div>}</> },
          { header: t('created'), kind: 'nowrap', cell: ({ created }) => formatDate(created) },
          { header: t('devices'), cell: ({ devices }) => String(devices) },
        ]}
        actions={(token) => <Button small write variant="danger" action="revoke" onClick={() => revokeToken(token)}>{t('revoke')}</Button>} />
      <p class="help">{t('unmanagedCount', { count: unmanaged })}</p>
      <div><Button write action="create" onClick={() => openDialog(<CreateDialog />)}>{t('create')}</Button></div>
    </>
  );
}

function DevicePolicy(): VNode {
  const policy = useQuery(() => api.get('/v1/device-policy'));
  const tokens = useQuery(() => api.get('/v1/enrollment-tokens'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card title={t('rules')}><Loaded query={policy}>{(current) => <PolicyForm policy={current} />}</Loaded></Card>
      <Card title={t('tokens')} description={t('tokensHelp')}><Loaded query={tokens}>{(list) => <TokenList {...list} />}</Loaded></Card>
    </>
  );
}

export default definePage({ id: 'device-policy', section: 'accounts', order: 35, title: () => t('title'), access: administrators, component: DevicePolicy });
