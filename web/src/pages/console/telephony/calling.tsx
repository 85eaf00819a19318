import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Sip } from '../api/schema';
import { Card, Checkbox, DocumentForm, Loaded, Notice, NumberField, TextField, api, pageLink, splitList, useDocumentForm, useQuery } from '../ui';

const t = consoleText('telephony/extensions');

async function findEmergencyProblem(): Promise<'unreachable' | 'unownedCallback' | null> {
  const [{ emergencyTrunks, emergencyCallback }, { trunks }, { extensions }] = await Promise.all([
    api.get('/admin/v1/sip/calling'), api.get('/admin/v1/sip/trunks'), api.get('/admin/v1/sip/extensions'),
  ]);
  if (!trunks.some(({ name = '', disabled }) => !disabled && emergencyTrunks?.includes(name))) return 'unreachable';
  return extensions.some(({ number, userState }) => number === emergencyCallback && userState === 'active') ? null : 'unownedCallback';
}

/** Warns unless an enabled trunk carries emergency calls, and a user answers the callback number. */
export function EmergencyNotice(): VNode | null {
  const problem = useQuery(findEmergencyProblem).data;
  if (!problem) return null;
  return (
    <Notice tone="warning" title={t(problem)}>
      <p>{t(`${problem}Hint`)} <a href={pageLink('sip-extensions', 'rules')}>{t('setUpEmergency')}</a></p>
    </Notice>
  );
}

const toValues = (rules: Sip['Calling']) => ({
  callByName: false, outsidePrefix: '', emergencyCallback: '', ...rules,
  emergencyTrunks: rules.emergencyTrunks?.join(', ') ?? '', emergencyNumbers: rules.emergencyNumbers?.join(', ') ?? '',
});

function CallingForm({ rules }: { rules: Sip['Calling'] }): VNode {
  const form = useDocumentForm({
    name: 'sip-calling', document: rules, read: () => api.read('/admin/v1/sip/calling'), toValues,
    lists: { emergencyTrunks: 'commas', emergencyNumbers: 'commas' },
    save({ values, version }) {
      const body = { ...values, emergencyTrunks: splitList(values.emergencyTrunks), emergencyNumbers: splitList(values.emergencyNumbers) };
      return api.put('/admin/v1/sip/calling', { body, version });
    },
  });
  return (
    <DocumentForm form={form}>
      <fieldset class="group two">
        <legend>{t('calls')}</legend>
        <NumberField required min={1} max={120} label={t('ringSeconds')} help={t('ringSecondsHelp')} {...form.bind('ringSeconds')} />
        <TextField label={t('outsidePrefix')} help={t('outsidePrefixHelp')} pattern="[0-9]{1,2}" {...form.bind('outsidePrefix')} />
        <Checkbox label={t('phonesDialOut')} help={t('phonesDialOutHelp')} {...form.bind('phonesDialOut')} />
        <Checkbox label={t('callByName')} help={t('callByNameHelp')} {...form.bind('callByName')} />
      </fieldset>
      <fieldset class="group two">
        <legend>{t('emergency')}</legend>
        <TextField label={t('emergencyTrunks')} help={t('emergencyTrunksHelp')} {...form.bind('emergencyTrunks')} />
        <TextField label={t('emergencyCallback')} help={t('emergencyCallbackHelp')} required={splitList(form.values.emergencyTrunks).length > 0} {...form.bind('emergencyCallback')} />
        <TextField label={t('emergencyNumbers')} help={t('emergencyNumbersHelp')} {...form.bind('emergencyNumbers')} />
      </fieldset>
    </DocumentForm>
  );
}

export function CallingRules(): VNode {
  const query = useQuery(() => api.get('/admin/v1/sip/calling'));
  return <Loaded query={query}>{(rules) => <Card><CallingForm rules={rules} /></Card>}</Loaded>;
}
