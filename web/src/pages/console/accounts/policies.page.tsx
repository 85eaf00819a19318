import type { ComponentChildren, VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import {
  Card, Checkbox, DocumentForm, Loaded, Notice, NumberField, PageHeader, SelectField, TextArea, TextField, api, common, definePage, splitList, useDocumentForm,
  useQuery,
} from '../ui';
import type { FormState, PageProps, Versioned } from '../ui';
import { FeatureLimits } from './featurelimits';
import { FeatureCard } from './features';
import { readDomain } from './names';
import { ViewTabs, administrators } from './parts';

const features = consoleText('accounts/features');
const t = consoleText('accounts/policies');

type Policy = Identity['Policy'];
type Values = ReturnType<typeof toValues>;

const secondsPerHour = 3600;

const readPolicy = async (): Promise<Versioned<Policy>> => api.read('/v1/policies/{domain}', { path: { domain: await readDomain() } });

function toValues({ idleSeconds, sessionSeconds, inactiveDays = 0, fixedNames = false, minimumEncryption = 'off', supportAccess = 'off', region = '', ...rest }: Policy) {
  // These numbers of decimal places are exact to the second.
  const times = { idleMinutes: Number((idleSeconds / 60).toFixed(2)), sessionHours: Number((sessionSeconds / secondsPerHour).toFixed(4)) };
  return { ...rest, ...times, inactiveDays, fixedNames, minimumEncryption, supportAccess, region };
}

function applyChanges(policy: Policy, { idleMinutes, sessionHours, ...changes }: Partial<Values>): Policy {
  return {
    ...policy, ...changes, ...(idleMinutes !== undefined && { idleSeconds: Math.round(60 * idleMinutes) }),
    ...(sessionHours !== undefined && { sessionSeconds: Math.round(secondsPerHour * sessionHours) }),
  };
}

/** A pin to a region without a node, such as a misspelled one, would stop the organization's meetings and keys. */
async function checkRegion(region: string): Promise<void> {
  const { nodes } = await api.get('/admin/v1/nodes').catch(() => {
    throw new Error(t('regionUnchecked'));
  });
  if (!nodes.some((node) => node.region === region && node.state === 'alive' && !node.witnessOnly)) throw new Error(t('regionEmpty', { region }));
}

interface CardProps<Name extends keyof Values> {
  readonly title: string;
  readonly description?: string;
  readonly policy: Policy;
  /** The values that this card edits. Other cards have the rest of the policy. */
  readonly names: readonly Name[];
  readonly children: (form: FormState<Pick<Values, Name>>) => ComponentChildren;
}

function PolicyCard<Name extends keyof Values>({ title, description, policy, names, children }: CardProps<Name>): VNode {
  const form = useDocumentForm({
    name: 'policy', document: policy, read: readPolicy,
    toValues: (stored) => Object.fromEntries(names.map((name) => [name, toValues(stored)[name]])) as Pick<Values, Name>,
    async save({ document, changes, version }) {
      const body = applyChanges(document, changes);
      if (body.region && body.region !== document.region) await checkRegion(body.region);
      await api.put('/v1/policies/{domain}', { path: { domain: await readDomain() }, body, version });
    },
  });
  return <Card title={title} description={description}><DocumentForm form={form}>{children(form)}</DocumentForm></Card>;
}

function OrganizationForm({ organization }: { organization: Identity['Organisation'] }): VNode {
  const { domain } = organization;
  const form = useDocumentForm({
    name: 'organization', document: organization, read: () => api.read('/v1/organisations/{domain}', { path: { domain } }),
    lists: { mailDomains: 'words' },
    toValues: ({ name, mailDomains }) => ({ name, mailDomains: mailDomains.join('\n') }),
    save: ({ values, version }) => api.put('/v1/organisations/{domain}', { path: { domain }, body: { name: values.name, mailDomains: splitList(values.mailDomains) }, version }),
  });
  return (
    <Card title={t('organization')} description={domain}>
      <DocumentForm form={form}>
        <TextField label={common('name')} required maxLength={64} {...form.bind('name')} />
        <TextArea label={t('mailDomains')} help={t('mailDomainsHelp')} rows={3} required {...form.bind('mailDomains')} />
      </DocumentForm>
    </Card>
  );
}

function General({ policy }: { policy: Policy }): VNode {
  const query = useQuery(async () => api.get('/v1/organisations/{domain}', { path: { domain: await readDomain() } }));
  return (
    <div class="columns">
      <div class="stack">
        <Loaded query={query}>{(organization) => <OrganizationForm organization={organization} />}</Loaded>
        <PolicyCard title={t('residency')} description={t('residencyDescription')} policy={policy} names={['region']}>{(form) => (
          <>
            <TextField label={t('region')} help={t('regionHelp')} maxLength={32} pattern="[A-Za-z0-9][A-Za-z0-9._\-]*" {...form.bind('region')} />
            {form.values.region !== '' && <Notice tone="warning">{t('regionWarning')}</Notice>}
          </>
        )}</PolicyCard>
      </div>
      <PolicyCard title={t('access')} policy={policy} names={['signUp', 'meetings', 'minimumEncryption', 'guests', 'fixedNames']}>{(form) => (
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
    <PolicyCard title={t('sessions')} description={t('sessionsDescription')} policy={policy} names={['idleMinutes', 'sessionHours', 'inactiveDays']}>{({ bind }) => (
      <>
        <NumberField label={t('idle')} help={t('idleHelp')} step="any" {...bind('idleMinutes')} />
        <NumberField label={t('lifetime')} help={t('lifetimeHelp')} step="any" required {...bind('sessionHours')} />
        <NumberField label={t('inactive')} help={t('inactiveHelp')} {...bind('inactiveDays')} />
      </>
    )}</PolicyCard>
  );
}

function Support({ policy }: { policy: Policy }): VNode {
  return (
    <PolicyCard title={t('support')} description={t('supportDescription')} policy={policy} names={['supportAccess']}>{(form) => (
      <SelectField label={t('supportAccess')} options={(['off', 'account', 'devices'] as const).map((level) => [level, t(`support.${level}`)])} {...form.bind('supportAccess')} />
    )}</PolicyCard>
  );
}

function Policies({ parameters: [view = ''] }: PageProps): VNode {
  const query = useQuery(readPolicy);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <ViewTabs page="policies" label={t('title')} view={view} views={[['', t('general')], ['features', features('title')], ['devices', t('sessions')], ['support', t('support')]]} />
      {view === 'features' ? <><FeatureCard scope="organization" /><FeatureLimits /></> : (
        <Loaded query={query}>{({ document: policy }) => (view === 'devices' ? <Sessions policy={policy} /> : view === 'support' ? <Support policy={policy} /> : <General policy={policy} />)}</Loaded>
      )}
    </>
  );
}

export default definePage({ id: 'policies', section: 'accounts', order: 40, title: () => t('title'), access: administrators, component: Policies });
