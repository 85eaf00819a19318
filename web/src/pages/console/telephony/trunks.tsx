import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Sip } from '../api/schema';
import {
  Badge, Button, Checkbox, DataTable, FormDialog, Loaded, NumberField, SelectField, TextField, api, common, confirmAction, formatNumber, missing, openDialog, splitList,
  useForm, useQuery,
} from '../ui';
import { namePattern, omitEmpty } from './fields';

const t = consoleText('telephony/trunks');

type Trunk = Sip['Trunk'];

/** Properties without a field, such as codecs and certificates, are sent back unchanged. */
export function TrunkDialog({ trunk = {} }: { trunk?: Trunk }): VNode {
  const form = useForm({
    name: '', address: '', transport: 'udp' as const, srtp: '' as const, username: '', password: '', register: false, inboundUsername: '', inboundPassword: '',
    callerId: '', numberFormat: 'e164' as const, maxCalls: 0, disabled: false, ...trunk, networks: trunk.networks?.join(', ') ?? '',
  });
  const save = async (): Promise<void> => {
    const { name, networks } = form.values;
    if (!trunk.name && (await api.get('/admin/v1/sip/trunks')).trunks?.some((other) => other.name === name)) throw new Error(t('exists', { name }));
    await api.put('/admin/v1/sip/trunks/{name}', { path: { name }, body: { ...omitEmpty(form.values), networks: splitList(networks) } });
  };
  return (
    <FormDialog wide title={trunk.name ? t('editTrunk', { name: trunk.name }) : t('addTrunk')} onSubmit={save}>
      <div class="fields">
        {!trunk.name && <TextField label={common('name')} help={t('nameHelp')} required pattern={namePattern} {...form.bind('name')} />}
        <TextField label={t('address')} help={t('addressHelp')} {...form.bind('address')} />
      </div>
      <TextField label={t('networks')} help={t('networksHelp')} {...form.bind('networks')} />
      <div class="fields">
        <SelectField label={t('transport')} options={[['udp', 'UDP'], ['tcp', 'TCP'], ['tls', 'TLS']]} {...form.bind('transport')} />
        <SelectField label={t('srtp')} options={[['', t('default')], ['none', t('srtp.none')], ['optional', t('srtp.optional')], ['required', t('srtp.required')]]} {...form.bind('srtp')} />
        <SelectField label={t('numberFormat')} options={(['e164', 'digits', 'national'] as const).map((format) => [format, t(`numberFormat.${format}`)])} {...form.bind('numberFormat')} />
        <TextField label={t('callerId')} {...form.bind('callerId')} />
        <NumberField label={t('maxCalls')} help={t('unlimited')} {...form.bind('maxCalls')} />
      </div>
      <div class="fields">
        <fieldset class="group">
          <legend>{t('outboundAuthentication')}</legend>
          <TextField label={t('username')} {...form.bind('username')} />
          <TextField label={t('password')} type="password" autocomplete="new-password" placeholder={trunk.username && t('unchanged')} {...form.bind('password')} />
          <Checkbox label={t('register')} {...form.bind('register')} />
        </fieldset>
        <fieldset class="group">
          <legend>{t('inboundAuthentication')}</legend>
          <TextField label={t('username')} {...form.bind('inboundUsername')} />
          <TextField label={t('password')} type="password" autocomplete="new-password" placeholder={trunk.inboundUsername && t('unchanged')} {...form.bind('inboundPassword')} />
        </fieldset>
      </div>
      <Checkbox label={t('disable')} {...form.bind('disabled')} />
    </FormDialog>
  );
}

type GatewayStatus = Sip['TrunkStatus'] & { readonly gateway: string };

function TrunkState({ trunk, statuses }: { trunk: Trunk; statuses: readonly GatewayStatus[] }): VNode {
  if (trunk.disabled) return <Badge>{common('disabled')}</Badge>;
  return (
    <>
      {statuses.map(({ gateway, state, registered, error }) => (
        <div key={gateway}>
          {statuses.length > 1 && `${gateway} `}
          <Badge tone={state === 'up' ? 'good' : state === 'down' ? 'danger' : 'neutral'}>{t.value('state', state)}</Badge> {registered && <Badge tone="good">{t('registered')}</Badge>}
          <span class="help" lang="en">{error}</span>
        </div>
      ))}
    </>
  );
}

export function Trunks(): VNode {
  const query = useQuery(() => Promise.all([api.get('/admin/v1/sip/trunks'), api.get('/admin/v1/sip/gateways')]), [], 5000);
  const statuses = (query.data?.[1].gateways ?? []).flatMap(({ name, trunks }) => (trunks ?? []).map((status) => ({ ...status, gateway: name })));
  const statusesOf = (trunk: Trunk): GatewayStatus[] => statuses.filter(({ name }) => name === trunk.name);
  const remove = ({ name = '' }: Trunk): void => confirmAction({
    title: t('deleteTitle', { name }), message: t('deleteTrunk'), label: common('delete'), run: () => api.delete('/admin/v1/sip/trunks/{name}', { path: { name } }),
  });
  return (
    <Loaded query={query}>{([{ trunks }]) => (
      <DataTable label={t('tab.trunks')} rows={trunks} rowKey={({ name = '' }) => name} empty={t('noTrunks')} emptyHint={t('noTrunksHint')}
        columns={[
          { header: common('name'), cell: ({ name }) => <strong>{name}</strong> },
          { header: common('status'), cell: (trunk) => <TrunkState trunk={trunk} statuses={statusesOf(trunk)} /> },
          { header: t('address'), kind: 'code', cell: ({ address }) => address || missing },
          { header: t('transport'), cell: ({ transport = 'udp' }) => transport.toUpperCase() },
          { header: t('networks'), cell: ({ networks }) => <code>{networks?.join(', ') || missing}</code> },
          { header: t('calls'), kind: 'number', cell: (trunk) => formatNumber(statusesOf(trunk).reduce((sum, { calls }) => sum + calls, 0)) },
        ]}
        actions={(trunk) => (
          <>
            <Button small write action="edit" onClick={() => openDialog(<TrunkDialog trunk={trunk} />)}>{common('edit')}</Button>
            <Button small write variant="danger" action="delete" onClick={() => remove(trunk)}>{common('delete')}</Button>
          </>
        )} />
    )}</Loaded>
  );
}
