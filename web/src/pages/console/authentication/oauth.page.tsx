import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { isAdministrator, toPage } from '../accounts/names';
import { NameCell, accountManagers } from '../accounts/parts';
import type { Identity } from '../api/schema';
import { AllowButton, AllowedBadge, ApprovalsDialog } from '../messaging/bots.page';
import {
  Button, Card, Checkbox, CheckboxGroup, CopyValue, Details, Dialog, DocumentDialog, Loaded, Notice, PageHeader, PagedTable, TextArea, TextField, api, common,
  confirmAction, definePage, formatDateTime, formatNumber, navigate, openDialog, pageLink, useDocumentForm, useQuery,
} from '../ui';
import { SecretNotice } from '../ui/secret';
import type { PageProps } from '../ui';

const shared = consoleText('accounts/shared');
const t = consoleText('authentication/oauth');

type Client = Identity['OAuthClient'];
type Scope = Client['scopes'][number];
type Grant = Client['grantTypes'][number];

const scopes: readonly Scope[] = ['profile', 'directory', 'meetings', 'messages:read', 'messages:write', 'members:write', 'webhooks'];
const grants: readonly Grant[] = ['authorization_code', 'device_code', 'client_credentials', 'signed_sign_in'];

function showCredentials({ id, name, secret }: Client): void {
  openDialog(
    <Dialog lightDismiss={false} title={name}>
      <div class="field"><strong>{t('clientId')}</strong><CopyValue value={id} /></div>
      {secret && <><div class="field"><strong>{t('secret')}</strong><CopyValue value={secret} /></div><SecretNotice /></>}
    </Dialog>,
  );
}

const toValues = (client: Client | undefined) => ({
  name: client?.name ?? '', scopes: client?.scopes ?? ['profile' as Scope], redirectUris: client?.redirectUris.join('\n') ?? '',
  grantTypes: client?.grantTypes ?? ['authorization_code' as Grant], confidential: true,
});

const requiresSecret = (grantTypes: readonly Grant[]): boolean => grantTypes.includes('client_credentials') || grantTypes.includes('signed_sign_in');

/** Without `client`, it registers one. */
function ClientDialog({ client }: { client?: Client }): VNode {
  const form = useDocumentForm({
    name: 'oauth-client', document: client, read: client && (() => api.read('/v1/oauth/clients/{id}', { path: { id: client.id } })), toValues,
    lists: { redirectUris: 'uris' },
    async save({ values: { name, scopes, grantTypes, confidential, redirectUris }, version }) {
      const settings = { name, scopes, redirectUris: grantTypes.includes('authorization_code') ? redirectUris.split(/\s+/).filter(Boolean) : [] };
      if (scopes.length === 0 || grantTypes.length === 0) throw new Error(t('selectOne'));
      if (client) await api.put('/v1/oauth/clients/{id}', { path: { id: client.id }, body: settings, version });
      else showCredentials(await api.post('/v1/oauth/clients', { body: { ...settings, grantTypes, confidential: confidential || requiresSecret(grantTypes) } }));
    },
  });
  const { grantTypes, confidential } = form.values;
  const needsSecret = requiresSecret(grantTypes);
  const redirects = grantTypes.includes('authorization_code');
  return (
    <DocumentDialog form={form} wide title={client?.name ?? t('register')} submitLabel={client ? common('save') : t('register')}>
      <TextField label={common('name')} help={t('nameHelp')} required maxLength={64} {...form.bind('name')} />
      <div class="fields">
        <CheckboxGroup label={t('grants')} disabled={Boolean(client)} options={grants.map((grant) => [grant, t(`grant.${grant}`)])} {...form.bind('grantTypes')} />
        <CheckboxGroup label={t('scopes')} help={client && t('scopesHelp')} options={scopes.map((scope) => [scope, t(`scope.${scope}`)])} {...form.bind('scopes')} />
      </div>
      {grantTypes.includes('signed_sign_in') && <Notice tone="warning">{t('signedWarning')}</Notice>}
      {redirects && <TextArea label={t('redirectUris')} help={t('redirectUrisHelp')} rows={2} monospace required {...form.bind('redirectUris')} />}
      {!client && <Checkbox label={t('confidential')} help={t('confidentialHelp')} disabled={needsSecret} {...form.bind('confidential')} value={confidential || needsSecret} />}
    </DocumentDialog>
  );
}

function Issuer(): VNode | null {
  const { data } = useQuery(() => api.get('/v1/oauth/clients', { query: { limit: 1 } }));
  if (!data) return null;
  return data.issuer
    ? <Card title={t('issuer')} description={t('issuerDescription')}><CopyValue value={data.issuer} /></Card>
    : <Notice tone="warning" title={t('noIssuer')}>{t('noIssuerHint')}</Notice>;
}

function ClientList(): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        {isAdministrator() && <Button variant="primary" action="register" onClick={() => openDialog(<ClientDialog />)}>{t('register')}</Button>}
      </PageHeader>
      <Issuer />
      <PagedTable label={t('title')} empty={t('empty')} pageSize={20}
        load={async ({ cursor, limit }) => toPage((await api.get('/v1/oauth/clients', { query: { after: cursor, limit: limit + 1 } })).clients, limit, (row) => row.id)}
        rowKey={(row) => row.id}
        columns={[
          { header: common('name'), cell: (row) => <NameCell name={row.name} detail={row.ownerEmail} href={pageLink('oauth', row.id)} /> },
          { header: t('grants'), cell: (row) => row.grantTypes.map((grant) => <p key={grant}>{t(`grant.${grant}`)}</p>) },
          { header: common('status'), cell: (row) => <AllowedBadge allowed={row.allowed} /> },
          { header: shared('users'), kind: 'number', cell: (row) => formatNumber(row.users) },
        ]}
        actions={(row) => <AllowButton kind="integrations" isOAuth program={row} />} />
    </>
  );
}

function ClientDetails({ client }: { client: Client }): VNode {
  const { id, name } = client;
  const replaceSecret = (): void => confirmAction({
    title: t('replaceTitle'), message: t('replaceMessage'), label: t('replaceSecret'), run: () => api.post('/v1/oauth/clients/{id}/secret', { path: { id } }).then(showCredentials),
  });
  const confirmDeletion = (): void => confirmAction({
    title: t('deleteTitle', { name }), message: t('deleteMessage'), label: common('delete'), run: () => api.delete('/v1/oauth/clients/{id}', { path: { id } }).then(() => navigate('oauth')),
  });
  return (
    <>
      <PageHeader title={name} back={{ href: pageLink('oauth'), label: t('title') }}>
        <Button action="users" onClick={() => openDialog(<ApprovalsDialog id={id} name={name} />)}>{shared('users')}</Button>
        {isAdministrator() && (
          <>
            <Button action="edit" onClick={() => openDialog(<ClientDialog client={client} />)}>{common('edit')}</Button>
            {client.confidential && <Button action="replace-secret" onClick={replaceSecret}>{t('replaceSecret')}</Button>}
            <Button variant="danger" action="delete" onClick={confirmDeletion}>{common('delete')}</Button>
          </>
        )}
      </PageHeader>
      <Card>
        <Details items={[
          [common('status'), <AllowedBadge allowed={client.allowed} />], [t('clientId'), <code>{id}</code>], [t('clientType'), t(client.confidential ? 'type.confidential' : 'type.public')],
          [t('grants'), client.grantTypes.map((grant) => <p key={grant}>{t(`grant.${grant}`)}</p>)],
          [t('scopes'), client.scopes.map((scope) => <p key={scope}>{t(`scope.${scope}`)} <code class="muted">{scope}</code></p>)],
          client.redirectUris.length > 0 && [t('redirectUris'), client.redirectUris.map((uri) => <p key={uri}><code>{uri}</code></p>)],
          Boolean(client.bot) && [t('bot'), <a href={pageLink('users', client.bot ?? '')}>{client.bot}</a>],
          [t('owner'), client.ownerEmail || shared('none')], [shared('created'), formatDateTime(client.created)],
        ]} />
      </Card>
    </>
  );
}

function LoadedClient({ id }: { id: string }): VNode {
  const query = useQuery(() => api.get('/v1/oauth/clients/{id}', { path: { id } }), [id]);
  return <Loaded query={query}>{(client) => <ClientDetails client={client} />}</Loaded>;
}

function Applications({ parameters: [id] }: PageProps): VNode {
  return id ? <LoadedClient id={id} /> : <ClientList />;
}

export default definePage({ id: 'oauth', section: 'authentication', order: 40, title: () => t('title'), access: accountManagers, component: Applications });
