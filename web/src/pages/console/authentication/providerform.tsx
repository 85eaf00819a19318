// The settings of an OIDC or SAML identity provider.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { encodeMetadata } from '../../../lib/account/sso';
import { groupChoices, readClientOrigin, readDomain } from '../accounts/names';
import { Picker } from '../accounts/picker';
import { canGrant, roles } from '../accounts/roles';
import type { Identity } from '../api/schema';
import {
  Button, Checkbox, CopyValue, Details, DocumentForm, FileField, Loaded, NumberField, SelectField, TextArea, TextField, api, common, confirmSave, navigate,
  splitList, useDocumentForm, useQuery,
} from '../ui';
import type { Binding, FormState, Versioned } from '../ui';
import { formatChoices } from '../ui/choices';
import { PresetSteps, usePresets } from './providerhelp';
import type { Preset } from './providerhelp';

const shared = consoleText('accounts/shared');
const t = consoleText('authentication/providers');

type Settings = Identity['ProviderSettings'];
type Mapping = Identity['GroupMapping'];

const defaultClockTolerance = 300;
const claimNames = ['subject', 'email', 'name', 'groups', 'directoryId'] as const;

function toValues({ oidc, saml, claims, ...settings }: Settings) {
  return {
    name: settings.name, enabled: settings.enabled ?? false, required: settings.required ?? false, createAccounts: settings.createAccounts ?? false,
    trustSecondFactor: settings.trustSecondFactor ?? false, privateNetwork: settings.privateNetwork ?? false, caCertificates: settings.caCertificates ?? '',
    mailDomains: settings.mailDomains.join(', '), origins: settings.origins.join('\n'), allowedGroups: (settings.allowedGroups ?? []).join('\n'),
    mappings: settings.mappings ?? [], claims: claims ?? {}, allowAddressSubject: settings.allowAddressSubject ?? false, nameIdFormat: saml?.nameIdFormat,
    issuer: oidc?.issuer ?? '', clientId: oidc?.clientId ?? '', clientSecret: '', scopes: (oidc?.scopes ?? []).join(' '),
    preset: settings.preset, clockToleranceSeconds: settings.clockToleranceSeconds ?? defaultClockTolerance,
    clientAuthentication: oidc?.clientAuthentication, trustUnverifiedEmail: oidc?.trustUnverifiedEmail, skipUserInfo: oidc?.skipUserInfo,
    metadataUrl: saml?.metadataUrl ?? '', metadataFile: null as File | null, entityId: saml?.entityId ?? '', consumerBase: saml?.consumerBase ?? '',
  };
}

type Values = ReturnType<typeof toValues>;

async function toSettings(stored: Settings, values: Values): Promise<Settings> {
  const { mailDomains, origins, allowedGroups, issuer, clientId, clientSecret, scopes, metadataUrl, metadataFile, entityId, consumerBase, nameIdFormat, ...rest } = values;
  const { clientAuthentication, trustUnverifiedEmail, skipUserInfo, ...unconverted } = rest;
  // Group names of a provider can contain spaces and commas.
  const groups = allowedGroups.split('\n').map((line) => line.trim()).filter(Boolean);
  const settings = { ...stored, ...unconverted, mailDomains: splitList(mailDomains), origins: splitList(origins), allowedGroups: groups };
  const tolerances = { clientAuthentication, trustUnverifiedEmail, skipUserInfo };
  if (stored.oidc) return { ...settings, oidc: { issuer: issuer.trim(), clientId: clientId.trim(), clientSecret, scopes: splitList(scopes), ...tolerances } };
  const source = metadataFile ? { metadata: await encodeMetadata(metadataFile) } : { ...stored.saml, metadataUrl: metadataUrl.trim() };
  return { ...settings, saml: { ...source, entityId, consumerBase, ...(nameIdFormat && { nameIdFormat }) } };
}

async function formatMappings(mappings: readonly Mapping[]): Promise<string> {
  const formatTargets = async ({ group, role }: Mapping): Promise<string> =>
    [await formatChoices(groupChoices, group ? [group] : []), role && shared.value('role', role)].filter(Boolean).join(', ');
  return (await Promise.all(mappings.map(async (mapping) => `${mapping.value} (${await formatTargets(mapping)})`))).join(', ');
}

function Mappings({ value, onChange }: Binding<readonly Mapping[]>): VNode {
  const change = (index: number, changes: Partial<Mapping>): void => onChange(value.with(index, { ...value[index]!, ...changes }));
  const listRoles = (current = ''): (readonly [string, string])[] =>
    [['', shared('none')], ...roles.filter((role) => role !== 'member' && (canGrant(role) || role === current)).map((role) => [role, shared(`role.${role}`)] as const)];
  return (
    <div class="form-section">
      <div><h3>{t('mappings')}</h3><p class="help">{t('mappingsHelp')}</p></div>
      {value.map((mapping, index) => (
        <div key={index} class="mapping" role="group" aria-label={`${t('mappings')} ${index + 1}`}>
          <TextField name={`mappings.${index}.value`} label={t('providerGroup')} required value={mapping.value} onChange={(text) => change(index, { value: text })} />
          <Picker name={`mappings.${index}.group`} label={t('sottoGroup')} source={groupChoices} value={mapping.group ? [mapping.group] : []} onChange={(ids) => change(index, { group: ids.at(-1) })} />
          <SelectField name={`mappings.${index}.role`} label={shared('roles')} options={listRoles(mapping.role)} value={mapping.role ?? ''} onChange={(role) => change(index, { role })} />
          <Button write action="remove-mapping" onClick={() => onChange(value.toSpliced(index, 1))}>{common('remove')}</Button>
        </div>
      ))}
      <div><Button small write action="add-mapping" onClick={() => onChange([...value, { value: '' }])}>{t('addMapping')}</Button></div>
    </div>
  );
}

function PresetField({ form, presets }: { form: FormState<Values>; presets: readonly Preset[] }): VNode {
  const current = presets.find(({ id }) => id === form.values.preset);
  const choose = (id: string): void => {
    const { name = '', claims = {}, location = '', trustUnverifiedEmail, skipUserInfo, nameIdFormat } = presets.find((preset) => preset.id === id) ?? {};
    form.set({
      preset: (id || undefined) as Settings['preset'], claims, trustUnverifiedEmail, skipUserInfo, nameIdFormat,
      ...(['', current?.name].includes(form.values.name) && { name }),
      ...(['', current?.location].includes(form.values.issuer) && { issuer: /[A-Z]/.test(location) ? '' : location }), // capitals are placeholders
    });
  };
  return (
    <>
      <SelectField<string> name="preset" label={t('preset')} help={t('presetHelp')} value={form.values.preset ?? ''} onChange={choose}
        options={[['', t('noPreset')], ...presets.map(({ id, name }) => [id, name] as const)]} />
      {current && <PresetSteps preset={current} />}
    </>
  );
}

function OidcTolerances({ form }: { form: FormState<Values> }): VNode {
  return (
    <>
      <SelectField label={t('clientAuthentication')} {...form.bind('clientAuthentication')} value={form.values.clientAuthentication ?? 'auto'}
        options={[['auto', t('automatic')], ['client_secret_basic', 'client_secret_basic'], ['client_secret_post', 'client_secret_post']]} />
      {(['trustUnverifiedEmail', 'skipUserInfo'] as const).map((name) => (
        <Checkbox key={name} label={t(name)} help={t(`${name}Help`)} {...form.bind(name)} value={form.values[name] ?? false} />
      ))}
    </>
  );
}

function OidcFields({ form, isNew, example = 'https://login.example.org' }: { form: FormState<Values>; isNew: boolean; example?: string }): VNode {
  return (
    <>
      <TextField label={t('issuer')} type={form.values.preset === 'entra' ? 'text' : 'url'} required placeholder={example} {...form.bind('issuer')} />
      <div class="fields">
        <TextField label={t('clientId')} required {...form.bind('clientId')} />
        <TextField label={t('clientSecret')} help={isNew ? undefined : t('keepSecret')} type="password" autocomplete="new-password" {...form.bind('clientSecret')} />
      </div>
    </>
  );
}

function SamlFields({ form, stored, example }: { form: FormState<Values>; stored: Identity['SAMLSettings']; example?: string }): VNode {
  return (
    <>
      <TextField label={t('metadataUrl')} help={t('metadataUrlHelp')} type="url" placeholder={example}
        disabled={form.values.metadataFile !== null} required={!stored.ssoUrl} {...form.bind('metadataUrl')} />
      <FileField label={t('metadataFile')} accept=".xml" {...form.bind('metadataFile')} />
      {stored.ssoUrl && <Details items={[[t('entityId'), <code>{stored.entityId}</code>], [t('ssoUrl'), <code>{stored.ssoUrl}</code>], [t('certificates'), stored.certificates?.length ?? 0]]} />}
    </>
  );
}

function AdvancedFields({ form, isSaml }: { form: FormState<Values>; isSaml: boolean }): VNode {
  const { claims } = form.values;
  return (
    <details class="form-section">
      <summary>{shared('advanced')}</summary>
      <div class="stack">
        <TextArea label={t('allowedGroups')} help={t('allowedGroupsHelp')} rows={2} {...form.bind('allowedGroups')} />
        <fieldset class="field">
          <legend>{t('claims')}</legend>
          <div class="fields">
            {claimNames.map((name) => (
              <TextField key={name} name={`claims.${name}`} label={t(`claim.${name}`)} placeholder={shared('default')} value={claims[name] ?? ''}
                onChange={(claim) => form.set({ claims: { ...claims, [name]: claim } })} />
            ))}
          </div>
        </fieldset>
        <Checkbox label={t('allowAddressSubject')} help={t('allowAddressSubjectHelp')} {...form.bind('allowAddressSubject')} />
        {isSaml && (
          <Checkbox name="persistentNameId" label={t('persistentNameId')} help={t('persistentNameIdHelp')} value={form.values.nameIdFormat !== 'unspecified'}
            onChange={(on) => form.set({ nameIdFormat: on ? 'persistent' : 'unspecified' })} />
        )}
        {!isSaml && <TextField label={t('scopes')} help={t('scopesHelp')} {...form.bind('scopes')} />}
        {!isSaml && <OidcTolerances form={form} />}
        <NumberField label={t('clockTolerance')} min={0} max={3600} {...form.bind('clockToleranceSeconds')} />
        {isSaml && <TextField label={t('entityId')} help={t('entityIdHelp')} {...form.bind('entityId')} />}
        {isSaml && <TextField label={t('consumerBase')} help={t('consumerBaseHelp')} {...form.bind('consumerBase')} />}
        <TextArea label={t('origins')} help={t('originsHelp')} rows={2} monospace {...form.bind('origins')} />
        <Checkbox label={t('privateNetwork')} help={t('privateNetworkHelp')} {...form.bind('privateNetwork')} />
        <TextArea label={shared('caCertificates')} help={shared('caCertificatesHelp')} rows={3} monospace {...form.bind('caCertificates')} />
      </div>
    </details>
  );
}

/** Without `id`, it creates the provider. */
export function ProviderForm({ id, settings }: { id?: string; settings: Settings }): VNode {
  const read = async (provider: string): Promise<Versioned<Settings>> => {
    const { document, version } = await api.read('/v1/providers/{provider}', { path: { provider } });
    return { document: document.settings, version };
  };
  const form = useDocumentForm({
    name: 'provider', document: settings, read: id ? () => read(id) : undefined, toValues,
    lists: { mailDomains: 'commas', origins: 'words', allowedGroups: 'lines', scopes: 'spaces', caCertificates: 'pem' },
    fields: { claims: { label: t('claims') }, mappings: { label: t('mappings'), format: formatMappings }, nameIdFormat: { label: t('persistentNameId') }, preset: { label: t('preset') } },
    async save({ document, values, version }) {
      const body = await toSettings(document, values);
      if (!id) return navigate('providers', (await api.post('/v1/providers', { body })).id);
      const run = async (): Promise<void> => void await api.put('/v1/providers/{provider}', { path: { provider: id }, body, version });
      return body.oidc?.issuer === document.oidc?.issuer ? run() : confirmSave({ title: t('issuerTitle'), message: t('issuerMessage'), label: common('save'), run });
    },
  });
  const presets = usePresets(settings);
  const example = presets.find((preset) => preset.id === form.values.preset)?.location;
  return (
    <DocumentForm form={form} submitLabel={id ? common('save') : common('add')}>
      {!id && <PresetField form={form} presets={presets} />}
      <div class="fields">
        <TextField label={common('name')} help={t('nameHelp')} required maxLength={64} {...form.bind('name')} />
        <TextField label={t('mailDomains')} help={t('mailDomainsHelp')} required {...form.bind('mailDomains')} />
      </div>
      {settings.saml ? <SamlFields form={form} stored={settings.saml} example={example} /> : <OidcFields form={form} isNew={!id} example={example} />}
      <div class="form-section">
        <h3>{t('signIn')}</h3>
        <Checkbox label={t('enabled')} help={t('enabledHelp')} {...form.bind('enabled')} />
        <Checkbox label={t('createAccounts')} {...form.bind('createAccounts')} />
        <Checkbox label={t('required')} help={t('requiredHelp')} {...form.bind('required')} />
        <Checkbox label={t('trustSecondFactor')} help={t('trustSecondFactorHelp')} {...form.bind('trustSecondFactor')} />
      </div>
      <Mappings {...form.bind('mappings')} />
      <AdvancedFields form={form} isSaml={Boolean(settings.saml)} />
    </DocumentForm>
  );
}

export function NewProviderForm({ protocol }: { protocol: 'oidc' | 'saml' }): VNode {
  const query = useQuery(async () => {
    const { domain, mailDomains } = await api.get('/v1/organisations/{domain}', { path: { domain: await readDomain() } });
    const settings: Settings = {
      name: '', mailDomains: mailDomains.filter((name) => name !== '*'), origins: [...new Set([await readClientOrigin(), location.origin])], createAccounts: true,
      ...(protocol === 'saml' ? { saml: {} } : { oidc: { issuer: '', clientId: '' } }),
    };
    return { domain, settings };
  }, [protocol]);
  return (
    <Loaded query={query}>{({ domain, settings }) => (
      <>
        <div class="stack">
          {protocol === 'saml' && <div class="field"><strong>{t('audience')}</strong><CopyValue value={`urn:sotto:${domain}`} /></div>}
          <div class="field">
            <strong>{t(protocol === 'saml' ? 'consumerUrls' : 'redirectUris')}</strong>
            {settings.origins.map((origin) => <CopyValue key={origin} value={`${origin}/sign-in/${protocol === 'saml' ? 'saml' : 'callback'}`} />)}
          </div>
        </div>
        <ProviderForm settings={settings} />
      </>
    )}</Loaded>
  );
}
