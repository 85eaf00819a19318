import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { failureOf } from '../../../lib/api';
import { administrators } from '../accounts/parts';
import type { Identity } from '../api/schema';
import { Card, DocumentForm, Loaded, PageHeader, SelectField, api, definePage, useDocumentForm, useQuery } from '../ui';

const t = consoleText('authentication/factors');

function explainRefusal(error: unknown): never {
  throw failureOf(error).code === 'enroll_first' ? new Error(t('enrollFirst')) : error;
}

function PolicyForm({ policy }: { policy: Identity['SecondFactorPolicy'] }): VNode {
  const form = useDocumentForm({
    name: 'second-factor-policy', document: policy, read: () => api.read('/v1/second-factor-policy'), toValues: ({ required }) => ({ required }),
    save: ({ values, version }) => api.put('/v1/second-factor-policy', { body: values, version }).catch(explainRefusal),
  });
  return (
    <DocumentForm form={form}>
      <SelectField label={t('required')} help={t('requiredHelp')} options={(['none', 'administrators', 'everyone'] as const).map((scope) => [scope, t(`required.${scope}`)])} {...form.bind('required')} />
    </DocumentForm>
  );
}

function SecondFactors(): VNode {
  const query = useQuery(() => api.get('/v1/second-factor-policy'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card title={t('policy')} description={t('resetHint')}><Loaded query={query}>{(policy) => <PolicyForm policy={policy} />}</Loaded></Card>
    </>
  );
}

export default definePage({ id: 'second-factors', section: 'authentication', order: 30, title: () => t('title'), access: administrators, component: SecondFactors });
