import './branding.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import productLogo from '../../../favicon.svg';
import { Failure } from '../../../lib/api';
import { consoleText } from '../../../ui/text/console';
import { readDomain } from '../accounts/names';
import { administrators } from '../accounts/parts';
import type { Identity } from '../api/schema';
import { Button, Card, DocumentForm, FileField, Loaded, PageHeader, TextField, api, definePage, formatBytes, useDocumentForm, useQuery } from '../ui';
import type { Versioned } from '../ui';
import { convertLogo } from './logo';

const t = consoleText('settings/branding');

const readBranding = async (): Promise<Versioned<Identity['Branding']>> => api.read('/v1/branding', { query: { domain: await readDomain() } });

/** The name belongs to the organization's document, which has a version of its own. */
async function renameOrganization(from: string | undefined, to: string): Promise<void> {
  const path = { domain: await readDomain() };
  const { document: { name, mailDomains }, version } = await api.read('/v1/organisations/{domain}', { path });
  if (name !== (from ?? path.domain)) throw new Failure('precondition_failed');
  // Names cannot contain an ideographic space, which Japanese input methods produce.
  await api.put('/v1/organisations/{domain}', { path, body: { name: to.trim().replace(/\s+/g, ' ') || path.domain, mailDomains }, version });
}

function BrandingForm({ stored }: { stored: Identity['Branding'] }): VNode {
  const [isUnreadable, setUnreadable] = useState(false);
  const [removals, setRemovals] = useState(0); // resets the file field
  const form = useDocumentForm({
    name: 'branding', document: stored, read: readBranding, toValues: ({ name = '', logo = '' }) => ({ name, logo }),
    fields: { logo: { format: (image) => (image ? formatBytes(atob(image).length) : '') } },
    async save({ document, changes: { name, logo }, version }) {
      if (isUnreadable) throw new Error(t('unreadable'));
      if (name !== undefined) await renameOrganization(document.name, name);
      if (logo !== undefined) await (logo ? api.put('/v1/branding/logo', { body: { image: logo }, version }) : api.delete('/v1/branding/logo', { version }));
    },
  });
  const { name, logo } = form.values;
  const chooseFile = async (file: File | null): Promise<void> => {
    const converted = file && await convertLogo(file).catch(() => undefined);
    setUnreadable(converted === undefined);
    if (converted) form.set({ logo: converted });
  };
  const removeLogo = (): void => {
    form.set({ logo: '' });
    setUnreadable(false);
    setRemovals(removals + 1);
  };
  return (
    <div class="columns">
      <Card title={t('organization')}>
        <DocumentForm form={form} buttons={(logo || isUnreadable) && <Button write action="remove-logo" onClick={removeLogo}>{t('removeLogo')}</Button>}>
          <TextField label={t('name')} help={t('nameHelp')} maxLength={64} {...form.bind('name')} />
          <FileField key={removals} name="logo" label={t('logo')} help={t('logoHelp')} accept="image/png,image/jpeg,image/webp,image/gif,image/svg+xml"
            error={isUnreadable ? t('unreadable') : null} value={null} onChange={(file) => void chooseFile(file)} />
        </DocumentForm>
      </Card>
      <Card title={t('preview')}>
        <div class="branding-preview">
          <img src={logo ? `data:image/png;base64,${logo}` : productLogo} alt={t('logo')} /><strong>{name.trim() || 'Sotto'}</strong>
        </div>
      </Card>
    </div>
  );
}

function Branding(): VNode {
  const query = useQuery(readBranding);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{({ document }) => <BrandingForm stored={document} />}</Loaded>
    </>
  );
}

export default definePage({ id: 'branding', section: 'accounts', order: 80, title: () => t('title'), access: administrators, component: Branding });
