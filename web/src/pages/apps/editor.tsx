// Creating and editing a bot, an integration or an OAuth client.

import type { VNode } from 'preact';
import { requireExport } from '../../lib/account/restriction';
import { Failure } from '../../lib/api';
import type { Identity } from '../../lib/schema';
import { DocumentDialog, useDocumentForm } from '../../ui/components/document';
import type { Versioned } from '../../ui/components/document';
import { CheckboxGroup, TextArea } from '../../ui/components/extrafields';
import { Loading, Notice } from '../../ui/components/feedback';
import { Checkbox, TextField } from '../../ui/components/fields';
import type { FormState } from '../../ui/components/form';
import { useQuery } from '../../ui/components/query';
import { a } from '../../ui/text/apps';
import type { Actor } from './actor';
import { callIdentity } from './api';
import type { App } from './api';
import { generateBotKey } from './botkey';
import { readConfirmationCode } from './botsession';
import { CopyField, SecretDialog, usePage } from './parts';

export type OAuthClient = Identity['OAuthClient'];

interface Values extends Pick<App, 'name' | 'description' | 'listed'>, Pick<OAuthClient, 'scopes' | 'grantTypes' | 'confidential'> {
  readonly redirectUris: string;
}

const allScopes = ['profile', 'directory', 'meetings', 'messages:read', 'messages:write', 'members:write', 'webhooks'] as const;
/** Administrators register signed_sign_in in the console. */
const userGrantTypes = ['authorization_code', 'device_code', 'client_credentials'] as const;

/** Only the KMS knows whether a key awaits confirmation, so this asks it as the bot. */
function KeyConfirmation({ id, pem }: { id: string; pem: string }): VNode | null {
  const { shell } = usePage();
  const { data: code, error } = useQuery(() => readConfirmationCode(id, new Blob([pem]), shell.account.state.fingerprint));
  if (code === undefined) return error ? <Notice>{a('key.unchecked')}</Notice> : <Loading />;
  if (!code) return null;
  return <><Notice tone="warning">{a('key.unconfirmed')}</Notice><CopyField name="code" label={a('confirmationCode')} value={code} /></>;
}

export function BotKeyDialog({ id, name, pem, isReplacement }: { id: string; name: string; pem: string; isReplacement?: boolean }): VNode {
  return (
    <SecretDialog title={name} help={a('key.help')}>
      <CopyField name="id" label={a('botId')} value={id} />
      <CopyField name="key" label={a('key')} value={pem} fileName={`${id}.pem`} />
      {isReplacement && <KeyConfirmation id={id} pem={pem} />}
    </SecretDialog>
  );
}

export function ClientSecretDialog({ client: { id, name, secret = '', confirmationCode } }: { client: OAuthClient }): VNode {
  return (
    <SecretDialog title={name} help={a('clientSecret.help')}>
      <CopyField name="id" label={a('clientId')} value={id} />
      <CopyField name="secret" label={a('clientSecret')} value={secret} />
      {confirmationCode && <CopyField name="code" label={a('confirmationCode')} value={confirmationCode} />}
    </SecretDialog>
  );
}

function buildClientSettings({ name, scopes, grantTypes, redirectUris }: Values): Identity['OAuthClientSettings'] {
  if (scopes.length === 0 || grantTypes.length === 0) throw new Failure('no_scope');
  return { name, scopes, redirectUris: grantTypes.includes('authorization_code') ? redirectUris.split(/\s+/).filter(Boolean) : [] };
}

/** Returns the new app's ID, and the dialog with its credential if it has one. */
async function createApp(actor: Actor, kind: App['kind'], values: Values): Promise<{ id: string; credential?: VNode }> {
  const { name, grantTypes } = values;
  if (kind === 'integration') return callIdentity<Identity['Integration']>(actor, 'POST', '/integrations', { name });
  requireExport();
  if (kind === 'bot') {
    const { pem, thumbprint } = await generateBotKey();
    const { id } = await callIdentity<Identity['Bot']>(actor, 'POST', '/bots', { name, thumbprint });
    return { id, credential: <BotKeyDialog id={id} name={name} pem={pem} /> };
  }
  const confidential = values.confidential || grantTypes.includes('client_credentials');
  const client = await callIdentity<OAuthClient>(actor, 'POST', '/oauth/clients', { ...buildClientSettings(values), grantTypes, confidential });
  return { id: client.id, credential: confidential ? <ClientSecretDialog client={client} /> : undefined };
}

/** An app's listing and, for an OAuth client, its registration, which has a version of its own. */
interface Documents {
  readonly app?: App;
  readonly client?: OAuthClient;
  readonly clientVersion?: string;
}

function toValues({ app, client }: Documents): Values {
  return {
    name: app?.name ?? '', description: app?.description ?? '', listed: app?.listed ?? true, confidential: true,
    scopes: client?.scopes ?? ['profile'], grantTypes: client?.grantTypes ?? ['authorization_code'], redirectUris: client?.redirectUris.join('\n') ?? '',
  };
}

/** Without `app`, it creates one. `client` is the registration of an existing OAuth client. */
export function EditorDialog({ kind, app, client }: { kind: App['kind']; app?: App; client?: OAuthClient }): VNode {
  const { shell, actor, showDialog } = usePage();
  const call = shell.account.do.callIdentityVersioned;
  const readDocuments = async (id: string): Promise<Versioned<Documents>> => {
    const [listing, registration] = await Promise.all([call('GET', `/v1/apps/${id}`), client && call('GET', `/v1/oauth/clients/${id}`)]);
    const document = { app: listing.document as App, client: registration?.document as OAuthClient | undefined, clientVersion: registration?.version };
    return { document, version: listing.version };
  };
  const form = useDocumentForm<Documents, Values, unknown>({
    name: 'app', document: { app, client }, read: app && (() => readDocuments(app.id)), toValues,
    async save({ document, version, values, changes }) {
      const { name, description, listed } = values;
      if (document.client) { // under its present name, which is part of the listing's version too
        await call('PUT', `/v1/oauth/clients/${document.client.id}`, buildClientSettings({ ...values, name: document.client.name }), document.clientVersion);
      }
      if (app) return call('PUT', `/v1/apps/${app.id}`, { name, description, listed: changes.listed }, version);
      const { id, credential } = await createApp(actor, kind, values);
      // The credential must be shown in any case.
      await callIdentity(actor, 'PUT', `/apps/${id}`, { name, description, listed }).catch(() => shell.notice(a('listing.failed'), 'warn'));
      return credential && showDialog(credential);
    },
  });
  return (
    <DocumentDialog form={form} name="edit-app" title={app?.name ?? a(`create.${kind}`)} submitLabel={app ? undefined : a('create')} validate>
      {!app && <p class="help">{a(`create.${kind}.help`)}</p>}
      <TextField label={a('name')} required maxLength={64} {...form.bind('name')} />
      <TextArea label={a('description')} rows={3} maxLength={500} {...form.bind('description')} />
      {kind === 'oauth' && <ClientFields form={form} isNew={!app} />}
      <Checkbox label={a('listed')} help={a(app?.withheld ? 'listed.withheld' : 'listed.help')} disabled={app?.withheld} {...form.bind('listed')} />
    </DocumentDialog>
  );
}

function ClientFields({ form, isNew }: { form: FormState<Values>; isNew: boolean }): VNode {
  const { grantTypes } = form.values;
  return (
    <>
      <CheckboxGroup label={a('grantTypes')} disabled={!isNew} options={userGrantTypes.map((type) => [type, a(`grant.${type}`)])} {...form.bind('grantTypes')} />
      <CheckboxGroup label={a('scopes')} help={isNew ? undefined : a('scopes.help')} options={allScopes.map((scope) => [scope, scope])} {...form.bind('scopes')} />
      {grantTypes.includes('authorization_code') && <TextArea label={a('redirectUris')} rows={2} required {...form.bind('redirectUris')} />}
      {isNew && !grantTypes.includes('client_credentials') && <Checkbox label={a('confidential')} help={a('confidential.help')} {...form.bind('confidential')} />}
    </>
  );
}
