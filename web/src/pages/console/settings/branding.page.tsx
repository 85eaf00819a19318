import './branding.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import productLogo from '../../../favicon.svg';
import { consoleText } from '../../../ui/text/console';
import { readDomain } from '../accounts/names';
import { administrators, announceSaved } from '../accounts/parts';
import type { Identity } from '../api/schema';
import { Button, Card, FileField, Form, Loaded, PageHeader, TextField, api, definePage, useQuery } from '../ui';
import { convertLogo } from './logo';

const t = consoleText('settings/branding');

function BrandingForm({ stored }: { stored: Identity['Branding'] }): VNode {
  const [name, setName] = useState(stored.name ?? '');
  const [logo, setLogo] = useState(stored.logo);
  const [isUnreadable, setUnreadable] = useState(false);
  const [removals, setRemovals] = useState(0); // resets the file field
  const chooseFile = async (file: File | null): Promise<void> => {
    const converted = file && await convertLogo(file).catch(() => undefined);
    setUnreadable(converted === undefined);
    if (converted) setLogo(converted);
  };
  const removeLogo = (): void => {
    setLogo(undefined);
    setRemovals(removals + 1);
  };
  const save = async (): Promise<void> => {
    const path = { domain: await readDomain() };
    const { mailDomains } = await api.get('/v1/organisations/{domain}', { path });
    // Names cannot contain an ideographic space, which Japanese input methods produce.
    await api.put('/v1/organisations/{domain}', { path, body: { name: name.trim().replace(/\s+/g, ' ') || path.domain, mailDomains } });
    if (logo !== stored.logo) await (logo ? api.put('/v1/branding/logo', { body: { image: logo } }) : api.delete('/v1/branding/logo'));
  };
  return (
    <div class="columns">
      <Card title={t('organization')}>
        <Form write onSubmit={() => announceSaved(save())} buttons={logo && <Button write action="remove-logo" onClick={removeLogo}>{t('removeLogo')}</Button>}>
          <TextField name="name" label={t('name')} help={t('nameHelp')} maxLength={64} value={name} onChange={setName} />
          <FileField key={removals} name="logo" label={t('logo')} help={t('logoHelp')} accept="image/png,image/jpeg,image/webp,image/gif,image/svg+xml"
            error={isUnreadable ? t('unreadable') : null} value={null} onChange={(file) => void chooseFile(file)} />
        </Form>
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
  const query = useQuery(async () => api.get('/v1/branding', { query: { domain: await readDomain() } }));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{(stored) => <BrandingForm stored={stored} />}</Loaded>
    </>
  );
}

export default definePage({ id: 'branding', section: 'accounts', order: 80, title: () => t('title'), access: administrators, component: Branding });
