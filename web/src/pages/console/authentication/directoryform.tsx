// The settings of a SCIM, LDAP or CSV directory.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { Checkbox, DocumentForm, Notice, NumberField, SelectField, TextArea, TextField, api, common, useDocumentForm, useQuery } from '../ui';
import type { FormState } from '../ui';

const shared = consoleText('accounts/shared');
const t = consoleText('authentication/directories');

type Settings = Identity['DirectorySettings'];
type Ldap = Required<Identity['LDAPSettings']>;

const ldapDefaults: Ldap = {
  url: '', plaintext: false, caCertificates: '', bindDn: '', bindPassword: '', baseDn: '', userFilter: '', groupBaseDn: '', groupFilter: '', skipGroups: false,
  idAttribute: '', userNameAttribute: '', emailAttribute: '', nameAttribute: '', intervalSeconds: 60, maxRemovalPercent: 10,
  fallbackUrls: '', pinnedCertificates: '', clientCertificate: '', clientKey: '', passwordSignIn: false,
};

function toValues({ name, paused = false, ssoProvider = '', linkBy = 'externalId', adoptExisting = false, viaAppliance = false, ldap }: Settings) {
  return { name, paused, ssoProvider, linkBy, adoptExisting, viaAppliance, ...ldapDefaults, ...ldap };
}

type Values = ReturnType<typeof toValues>;

function toSettings(type: Settings['type'], { name, paused, ssoProvider, linkBy, adoptExisting, viaAppliance, ...ldap }: Values): Settings {
  return { type, name, paused, ssoProvider, linkBy, adoptExisting, viaAppliance, ...(type === 'ldap' ? { ldap } : {}) };
}

function LdapFields({ form, isNew }: { form: FormState<Values>; isNew: boolean }): VNode {
  return (
    <>
      <div class="fields">
        <TextField label={t('url')} help={t('urlHelp')} required placeholder="ldaps://ldap.example.org" {...form.bind('url')} />
        <TextField label={t('baseDn')} required placeholder="dc=example,dc=org" {...form.bind('baseDn')} />
      </div>
      <TextField label={t('fallbackUrls')} help={t('fallbackUrlsHelp')} {...form.bind('fallbackUrls')} />
      <div class="fields">
        <TextField label={t('bindDn')} help={t('bindDnHelp')} {...form.bind('bindDn')} />
        <TextField label={t('bindPassword')} help={isNew ? undefined : t('keepPassword')} type="password" autocomplete="new-password" {...form.bind('bindPassword')} />
      </div>
      <Checkbox label={t('passwordSignIn')} help={t('passwordSignInHelp')} {...form.bind('passwordSignIn')} />
    </>
  );
}

function AdvancedLdapFields({ form }: { form: FormState<Values> }): VNode {
  const renderOptional = (name: 'userFilter' | 'groupFilter' | 'groupBaseDn' | `${'id' | 'userName' | 'email' | 'name'}Attribute`): VNode =>
    <TextField key={name} label={t(name)} placeholder={shared('default')} {...form.bind(name)} />;
  return (
    <details class="form-section">
      <summary>{shared('advanced')}</summary>
      <div class="stack">
        <p class="help">{t('defaultsHelp')}</p>
        {renderOptional('userFilter')}
        <Checkbox label={t('skipGroups')} {...form.bind('skipGroups')} />
        {!form.values.skipGroups && <div class="fields">{renderOptional('groupBaseDn')}{renderOptional('groupFilter')}</div>}
        <div class="fields">{renderOptional('idAttribute')}{renderOptional('userNameAttribute')}</div>
        <div class="fields">{renderOptional('emailAttribute')}{renderOptional('nameAttribute')}</div>
        <div class="fields">
          <NumberField label={t('interval')} min={5} max={86_400} {...form.bind('intervalSeconds')} />
          <NumberField label={t('maxRemovals')} help={t('maxRemovalsHelp')} min={1} max={100} {...form.bind('maxRemovalPercent')} />
        </div>
        <TextArea label={shared('caCertificates')} help={shared('caCertificatesHelp')} rows={3} monospace {...form.bind('caCertificates')} />
        <TextArea label={t('pins')} help={t('pinsHelp')} rows={2} monospace {...form.bind('pinnedCertificates')} />
        <div class="fields">
          <TextArea label={t('clientCertificate')} help={t('clientCertificateHelp')} rows={3} monospace {...form.bind('clientCertificate')} />
          <TextArea label={t('clientKey')} help={t('clientKeyHelp')} rows={3} monospace {...form.bind('clientKey')} />
        </div>
        <Checkbox label={t('plaintext')} {...form.bind('plaintext')} />
        {form.values.plaintext && <Notice tone="warning">{t('plaintextWarning')}</Notice>}
      </div>
    </details>
  );
}

/** Without `id`, it creates the directory. */
export function DirectoryForm({ id, settings, onCreated }: { id?: string; settings: Settings; onCreated?: (directory: Identity['DirectoryConnection']) => void }): VNode {
  const { type, viaAppliance = false } = settings;
  const form = useDocumentForm({
    name: 'directory', document: settings, read: id ? () => api.read('/v1/directories/{directory}', { path: { directory: id } }) : undefined, toValues,
    lists: { fallbackUrls: 'spaces', pinnedCertificates: 'spaces', caCertificates: 'pem' },
    async save({ values, version }) {
      const body = toSettings(type, values);
      if (id) await api.put('/v1/directories/{directory}', { path: { directory: id }, body, version });
      else onCreated?.(await api.post('/v1/directories', { body }));
    },
  });
  const providers = useQuery(() => api.get('/v1/providers')).data?.providers ?? [];
  return (
    <DocumentForm form={form} submitLabel={id ? common('save') : common('add')}>
      <TextField label={common('name')} required maxLength={64} {...form.bind('name')} />
      {type === 'ldap' && <LdapFields form={form} isNew={!id} />}
      <div class="fields">
        <SelectField label={t('ssoProvider')} help={t('ssoProviderHelp')} options={[['', shared('none')], ...providers.map((p) => [p.id, p.name] as const)]} {...form.bind('ssoProvider')} />
        <SelectField label={t('linkBy')} help={t('linkByHelp')} disabled={Boolean(id) && viaAppliance} options={[['externalId', t('linkBy.externalId')], ['userName', t('linkBy.userName')]]} {...form.bind('linkBy')} />
      </div>
      {type === 'scim' && <Checkbox label={t('viaAppliance')} help={t('viaApplianceHelp')} disabled={Boolean(id)} {...form.bind('viaAppliance')} />}
      <Checkbox label={t('adoptExisting')} help={t('adoptExistingHelp')} {...form.bind('adoptExisting')} />
      {type !== 'csv' && <Checkbox label={t(`pause.${type}`)} help={type === 'ldap' ? t('pauseHelp') : undefined} {...form.bind('paused')} />}
      {type === 'ldap' && <AdvancedLdapFields form={form} />}
    </DocumentForm>
  );
}
