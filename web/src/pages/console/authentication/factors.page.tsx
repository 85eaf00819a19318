import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { failureOf } from '../../../lib/api';
import { administrators, announceSaved } from '../accounts/parts';
import type { Identity } from '../api/schema';
import { Card, Form, Loaded, PageHeader, SelectField, api, definePage, useForm, useQuery } from '../ui';

const t = consoleText('authentication/factors');

function PolicyForm({ required }: Identity['SecondFactorPolicy']): VNode {
  const form = useForm({ required });
  const submit = (): Promise<void> => announceSaved(api.put('/v1/second-factor-policy', { body: form.values })).catch((error: unknown) => {
    throw failureOf(error).code === 'enroll_first' ? new Error(t('enrollFirst')) : error;
  });
  return (
    <Form write onSubmit={submit}>
      <SelectField label={t('required')} help={t('requiredHelp')} options={(['none', 'administrators', 'everyone'] as const).map((scope) => [scope, t(`required.${scope}`)])} {...form.bind('required')} />
    </Form>
  );
}

function SecondFactors(): VNode {
  const query = useQuery(() => api.get('/v1/second-factor-policy'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card title={t('policy')} description={t('resetHint')}><Loaded query={query}>{(policy) => <PolicyForm {...policy} />}</Loaded></Card>
    </>
  );
}

export default definePage({ id: 'second-factors', section: 'authentication', order: 30, title: () => t('title'), access: administrators, component: SecondFactors });
