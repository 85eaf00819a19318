import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Sip } from '../api/schema';
import { Checkbox, DocumentDialog, Notice, NumberField, SelectField, TextArea, TextField, api, common, splitList, useDocumentForm, useQuery } from '../ui';
import type { FormState } from '../ui';
import { namePattern, omitEmpty } from './fields';

const t = consoleText('telephony/trunks');
const more = consoleText('telephony/trunkform');

type Trunk = Sip['Trunk'];
type Preset = Sip['Preset'];

function toValues(trunk: Trunk) {
  return {
    name: '', address: '', transport: 'udp' as const, srtp: '' as const, username: '', authUsername: '', password: '', register: false,
    inboundUsername: '', inboundPassword: '', allowMd5: false, clientName: '', callerId: '', numberFormat: 'e164' as const, region: '', maxCalls: 0, disabled: false,
    domain: '', outboundProxy: '', fromUser: '', fromDomain: '', identityHeader: '' as const, userPhone: false, allowTransfer: false, video: false, pbx: false,
    rport: '' as const, latching: '' as const, dtmf: '' as const, keepaliveSeconds: 30,
    ...trunk,
    networks: trunk.networks?.join(', ') ?? '', mediaNetworks: trunk.mediaNetworks?.join(', ') ?? '', codecs: trunk.codecs?.join(', ') ?? '',
    backupAddresses: trunk.backupAddresses?.join(', ') ?? '', headers: trunk.headers?.join('\n') ?? '',
  };
}

type Values = ReturnType<typeof toValues>;

/** Properties without a field, such as certificates, are sent back unchanged. */
function toTrunk(values: Values, stored: Trunk): Trunk {
  return {
    ...omitEmpty(values),
    networks: splitList(values.networks), mediaNetworks: splitList(values.mediaNetworks), codecs: splitList(values.codecs),
    backupAddresses: splitList(values.backupAddresses), headers: values.headers.split('\n').map((line) => line.trim()).filter(Boolean),
    keying: values.transport === stored.transport ? stored.keying : undefined, // its default follows the transport
  };
}

function PresetField({ preset, onChange }: { preset?: Preset; onChange: (preset?: Preset) => void }): VNode {
  const presets = useQuery(() => api.get('/admin/v1/sip/presets'), []).data?.presets ?? [];
  return (
    <>
      <SelectField<string> label={more('preset')} name="preset" value={preset?.name ?? ''} onChange={(chosen) => onChange(presets.find(({ name }) => name === chosen))}
        options={[['', more('noPreset')], ...presets.map(({ name, title }) => [name, name === 'hikari-denwa' ? more('hikariDenwa') : title] as const)]} />
      {preset && (
        <Notice tone="warning" title={preset.tested ? undefined : more('untested')}>
          <span>{more.value('note', preset.name)} {preset.source.startsWith('https://') && <a href={preset.source} target="_blank" rel="noreferrer">{more('source')}</a>}</span>
        </Notice>
      )}
    </>
  );
}

function AdvancedFields({ form, needsFromDomain }: { form: FormState<Values>; needsFromDomain: boolean }): VNode {
  const { identityHeader, rport, latching, dtmf } = form.values;
  return (
    <details open={needsFromDomain}>
      <summary data-action="advanced">{more('advanced')}</summary>
      <div class="stack">
        <div class="fields">
          <TextField label={more('domain')} help={more('domainHelp')} {...form.bind('domain')} />
          <TextField label={more('outboundProxy')} {...form.bind('outboundProxy')} />
          <TextField label={more('backupAddresses')} help={more('ordered')} {...form.bind('backupAddresses')} />
          <TextField label={more('fromUser')} {...form.bind('fromUser')} />
          <TextField label={more('fromDomain')} required={needsFromDomain} {...form.bind('fromDomain')} />
          <SelectField label={more('identityHeader')} {...form.bind('identityHeader')} value={identityHeader || 'none'}
            options={[['none', more('fromOnly')], ['pai', 'P-Asserted-Identity'], ['ppi', 'P-Preferred-Identity'], ['rpid', 'Remote-Party-ID']]} />
          <SelectField label={more('rport')} options={(['standard', 'force', 'omit'] as const).map((value) => [value, more(`rport.${value}`)])} {...form.bind('rport')} value={rport || 'standard'} />
          <SelectField label={more('latching')} options={[['off', more('latching.off')], ['on', more('latching.on')]]} {...form.bind('latching')} value={latching || 'off'} />
          <SelectField label={more('dtmf')} options={[['auto', more('dtmf.auto')], ['inband', more('dtmf.inband')]]} {...form.bind('dtmf')} value={dtmf || 'auto'} />
          <TextField label={more('codecs')} help={more('ordered')} {...form.bind('codecs')} />
          <TextField label={more('mediaNetworks')} {...form.bind('mediaNetworks')} />
          <NumberField label={more('keepalive')} help={more('keepaliveHelp')} min={-1} {...form.bind('keepaliveSeconds')} />
        </div>
        <TextArea monospace rows={2} label={more('headers')} help={more('headersHelp')} {...form.bind('headers')} />
        <Checkbox label={more('userPhone')} {...form.bind('userPhone')} />
        <Checkbox label={more('allowTransfer')} {...form.bind('allowTransfer')} />
        <Checkbox label={more('pbx')} {...form.bind('pbx')} />
        <Checkbox label={more('video')} {...form.bind('video')} />
      </div>
    </details>
  );
}

export function TrunkDialog({ trunk = {} }: { trunk?: Trunk }): VNode {
  const form = useDocumentForm({
    name: 'sip-trunk', document: trunk, toValues,
    lists: { networks: 'commas', mediaNetworks: 'commas', codecs: 'commas', backupAddresses: 'commas', headers: 'lines' },
    read: trunk.name ? () => api.read('/admin/v1/sip/trunks/{name}', { path: { name: trunk.name ?? '' } }) : undefined,
    async save({ document, values, version }) {
      const { name } = values;
      if (!trunk.name && (await api.get('/admin/v1/sip/trunks')).trunks?.some((other) => other.name === name)) throw new Error(t('exists', { name }));
      await api.put('/admin/v1/sip/trunks/{name}', { path: { name }, body: toTrunk(values, document), version, create: !trunk.name });
    },
  });
  const [preset, setPreset] = useState<Preset>();
  const needs = (key: keyof Trunk): boolean => preset?.required?.includes(key) ?? false;
  const applyPreset = (next?: Preset): void => {
    const { name, username, password, callerId } = form.values;
    setPreset(next);
    form.set({ ...toValues(next?.trunk ?? {}), name: name && name !== preset?.name ? name : next?.name ?? '', username, password, callerId });
  };
  return (
    <DocumentDialog form={form} wide title={trunk.name ? t('editTrunk', { name: trunk.name }) : t('addTrunk')}>
      {!trunk.name && <PresetField preset={preset} onChange={applyPreset} />}
      <div class="fields">
        {!trunk.name && <TextField label={common('name')} help={t('nameHelp')} required pattern={namePattern} {...form.bind('name')} />}
        <TextField label={t('address')} help={t('addressHelp')} required={needs('address')} {...form.bind('address')} />
      </div>
      <TextField label={t('networks')} help={t('networksHelp')} {...form.bind('networks')} />
      <div class="fields">
        <SelectField label={t('transport')} options={[['udp', 'UDP'], ['tcp', 'TCP'], ['tls', 'TLS']]} {...form.bind('transport')} />
        <SelectField label={t('srtp')} options={[['', t('default')], ['none', t('srtp.none')], ['optional', t('srtp.optional')], ['required', t('srtp.required')]]} {...form.bind('srtp')} />
        <SelectField label={t('numberFormat')} options={(['e164', 'digits', 'national'] as const).map((format) => [format, t(`numberFormat.${format}`)])} {...form.bind('numberFormat')} />
        <TextField label={t('callerId')} required={needs('callerId')} {...form.bind('callerId')} />
        <NumberField label={t('maxCalls')} help={t('unlimited')} {...form.bind('maxCalls')} />
        <TextField label={more('region')} help={more('regionHelp')} {...form.bind('region')} />
      </div>
      <div class="fields">
        <fieldset class="group">
          <legend>{t('outboundAuthentication')}</legend>
          <TextField label={t('username')} required={needs('username')} {...form.bind('username')} />
          <TextField label={t('password')} type="password" autocomplete="new-password" required={needs('password')} placeholder={trunk.username && t('unchanged')} {...form.bind('password')} />
          <TextField label={more('authUsername')} required={needs('authUsername')} {...form.bind('authUsername')} />
          <Checkbox label={t('register')} {...form.bind('register')} />
        </fieldset>
        <fieldset class="group">
          <legend>{t('inboundAuthentication')}</legend>
          <TextField label={t('username')} {...form.bind('inboundUsername')} />
          <TextField label={t('password')} type="password" autocomplete="new-password" placeholder={trunk.inboundUsername && t('unchanged')} {...form.bind('inboundPassword')} />
          <TextField label={more('clientName')} {...form.bind('clientName')} />
          <Checkbox label={more('allowMd5')} {...form.bind('allowMd5')} />
        </fieldset>
      </div>
      <AdvancedFields form={form} needsFromDomain={needs('fromDomain')} />
      <Checkbox label={t('disable')} {...form.bind('disabled')} />
    </DocumentDialog>
  );
}
