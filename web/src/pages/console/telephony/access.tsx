import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Sip } from '../api/schema';
import { Card, Checkbox, DocumentForm, Loaded, NumberField, api, useDocumentForm, useQuery } from '../ui';

const t = consoleText('telephony/accounts');

const numberGroups = {
  blocks: ['accountFailures', 'addressFailures', 'blockMinutes'],
  limits: ['connectionsPerAddress', 'connections', 'messagesPerSecond', 'messageBurst'],
} as const;

function AccessForm({ rules }: { rules: Sip['Access'] }): VNode {
  const form = useDocumentForm({
    name: 'sip-access', document: rules, read: () => api.read('/admin/v1/sip/access'), toValues: (stored) => stored,
    save: ({ values, version }) => api.put('/admin/v1/sip/access', { body: values, version }),
  });
  return (
    <DocumentForm form={form}>
      <fieldset class="group two">
        <legend>{t('direct')}</legend>
        <Checkbox label={t('requireTls')} {...form.bind('directRequireTls')} />
        <Checkbox label={t('requireSrtp')} {...form.bind('directRequireSrtp')} />
      </fieldset>
      {(['blocks', 'limits'] as const).map((group) => (
        <fieldset key={group} class="group two">
          <legend>{t(group)}</legend>
          {numberGroups[group].map((name) => <NumberField key={name} required min={1} label={t(name)} help={t(`help.${name}`)} {...form.bind(name)} />)}
        </fieldset>
      ))}
    </DocumentForm>
  );
}

export function AccessRules(): VNode {
  const query = useQuery(() => api.get('/admin/v1/sip/access'));
  return <Loaded query={query}>{(rules) => <Card><AccessForm rules={rules} /></Card>}</Loaded>;
}
