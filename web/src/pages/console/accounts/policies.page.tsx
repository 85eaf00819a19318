import type { ComponentChildren, VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import {
  Card, Checkbox, Form, Loaded, Notice, NumberField, PageHeader, SelectField, TextArea, TextField, api, common, definePage, splitList, useForm, useQuery,
} from '../ui';
import type { FormState, PageProps } from '../ui';
import { FeatureLimits } from './featurelimits';
import { FeatureCard } from './features';
import { readDomain } from './names';
import { ViewTabs, administrators, announceSaved } from './parts';

const features = consoleText('accounts/features');
const t = consoleText('accounts/policies');

type Policy = Required<Identity['Policy']>;

const secondsPerHour = 3600;

async function loadPolicy(): Promise<Policy> {
  const policy = await api.get('/v1/policies/{domain}', { path: { domain: await readDomain() } });
  return { inactiveDays: 0, fixedNames: false, minimumEncryption: 'off', supportAccess: 'off', region: '', ...policy };
}

/** A pin to a region without a node, such as a misspelled one, would stop the organization's meetings and keys. */
async function checkRegion(region: string): Promise<void> {
  const { nodes } = await api.get('/admin/v1/nodes').catch(() => {
    throw new Error(t('regionUnchecked'));
  });
  if (!nodes.some((node) => node.region === region && node.state === 'alive' && !node.witnessOnly)) throw new Error(t('regionEmpty', { region }));
}

/** Saves only the members that were changed here, because several cards edit one policy. */
function PolicyCard({ title, description, policy, children }: { title: string; description?: string; policy: Policy; children: (form: FormState<Policy>) => ComponentChildren }): VNode {
  const changes = useForm<Partial<Policy>>({});
  const values = { ...policy, ...changes.values };
  const form: FormState<Policy> = { values, set: changes.set, bind: (name) => ({ name, value: values[name], onChange: (value) => changes.set({ [name]: value }) }) };
  const submit = async (): Promise<void> => {
    if (changes.values.region) await checkRegion(changes.values.region);
    return announceSaved(api.put('/v1/policies/{domain}', { path: { domain: await readDomain() }, body: { ...await loadPolicy(), ...changes.values } }));
  };
  return <Card title={title} description={description}><Form write onSubmit={submit}>{children(form)}</Form></Card>;
}

function OrganizationForm({ organization: { domain, name, mailDomains } }: { organization: Identity['Organisation'] }): VNode {
  const form = useForm({ name, mailDomains: mailDomains.join('\n') });
  const submit = (): Promise<void> =>
    announceSaved(api.put('/v1/organisations/{domain}', { path: { domain }, body: { name: form.values.name, mailDomains: splitList(form.values.mailDomains) } }));
  return (
    <Card title={t('organization')} description={domain}>
      <Form write onSubmit={submit}>
        <TextField label={common('name')} required maxLength={64} {...form.bind('name')} />
        <TextArea label={t('mailDomains')} help={t('mailDomainsHelp')} rows={3} required {...form.bind('mailDomains')} />
      </Form>
    </Card>
  );
}

function General({ policy }: { policy: Policy }): VNode {
  const query = useQuery(async () => api.get('/v1/organisations/{domain}', { path: { domain: await readDomain() } }));
  return (
    <div class="columns">
      <div class="stack">
        <Loaded query={query}>{(organization) => <OrganizationForm organization={organization} />}</Loaded>
        <PolicyCard title={t('residency')} description={t('residencyDescription')} policy={policy}>{(form) => (
          <>
            <TextField label={t('region')} help={t('regionHelp')} maxLength={32} pattern="[A-Za-z0-9][A-Za-z0-9._\-]*" {...form.bind('region')} />
            {form.values.region !== '' && <Notice tone="warning">{t('regionWarning')}</Notice>}
          </>
        )}</PolicyCard>
      </div>
      <PolicyCard title={t('access')} policy={policy}>{(form) => (
        <>
          <SelectField label={t('signUp')} options={[['invitation', t('signUp.invitation')], ['open', t('signUp.open')]]} {...form.bind('signUp')} />
          {form.values.signUp === 'open' && <Notice tone="warning">{t('openWarning')}</Notice>}
          <SelectField label={t('meetings')} options={[['everybody', t('meetings.everybody')], ['moderators', t('meetings.moderators')]]} {...form.bind('meetings')} />
          <SelectField label={t('encryption')} options={(['off', 'preferred', 'required', 'zero-trust'] as const).map((level) => [level, t(`encryption.${level}`)])} {...form.bind('minimumEncryption')} />
          <Checkbox label={t('guests')} {...form.bind('guests')} />
          <Checkbox label={t('fixedNames')} {...form.bind('fixedNames')} />
        </>
      )}</PolicyCard>
    </div>
  );
}

function Sessions({ policy }: { policy: Policy }): VNode {
  return (
    <PolicyCard title={t('sessions')} description={t('sessionsDescription')} policy={policy}>{({ values, set, bind }) => (
      <>
        <NumberField name="idleMinutes" label={t('idle')} help={t('idleHelp')} value={Math.ceil(values.idleSeconds / 60)} onChange={(minutes) => set({ idleSeconds: 60 * minutes })} />
        <NumberField name="sessionHours" label={t('lifetime')} help={t('lifetimeHelp')} min={1} required value={Math.ceil(values.sessionSeconds / secondsPerHour)}
          onChange={(hours) => set({ sessionSeconds: secondsPerHour * hours })} />
        <NumberField label={t('inactive')} help={t('inactiveHelp')} {...bind('inactiveDays')} />
      </>
    )}</PolicyCard>
  );
}

function Support({ policy }: { policy: Policy }): VNode {
  return (
    <PolicyCard title={t('support')} description={t('supportDescription')} policy={policy}>{(form) => (
      <SelectField label={t('supportAccess')} options={(['off', 'account', 'devices'] as const).map((level) => [level, t(`support.${level}`)])} {...form.bind('supportAccess')} />
    )}</PolicyCard>
  );
}

function Policies({ parameters: [view = ''] }: PageProps): VNode {
  const query = useQuery(loadPolicy);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <ViewTabs page="policies" label={t('title')} view={view} views={[['', t('general')], ['features', features('title')], ['devices', t('sessions')], ['support', t('support')]]} />
      {view === 'features' ? <><FeatureCard scope="organization" /><FeatureLimits /></> : (
        <Loaded query={query}>{(policy) => (view === 'devices' ? <Sessions policy={policy} /> : view === 'support' ? <Support policy={policy} /> : <General policy={policy} />)}</Loaded>
      )}
    </>
  );
}

export default definePage({ id: 'policies', section: 'accounts', order: 40, title: () => t('title'), access: administrators, component: Policies });
