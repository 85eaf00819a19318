import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { accountChoices } from '../accounts/names';
import { announceSaved } from '../accounts/parts';
import { Picker } from '../accounts/picker';
import {
  Button, Card, Checkbox, Form, FormDialog, Loaded, Notice, NumberField, PageHeader, api, common, confirmAction, definePage, formatNumber, openDialog, showToast, useForm, useQuery,
} from '../ui';
import { settingsAccess } from './access';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/retention');

/** Asks before new settings are saved, and says how many messages they delete. */
async function confirmLoss(query: { days?: number; minDays?: number; maxDays?: number }, title: string, text: string, run: () => Promise<void>): Promise<void> {
  const { messages } = await api.get('/admin/v1/messaging/retention-preview', { query });
  confirmAction({ title, message: <p><strong>{t('loss', { count: formatNumber(messages) })}</strong><br />{text}</p>, label: common('save'), run });
}

function PeriodForm({ days: stored }: { days: number }): VNode {
  const form = useForm({ expires: stored > 0, days: stored || 3650 });
  const days = form.values.expires ? form.values.days : 0;
  const save = (): Promise<void> => announceSaved(api.put('/admin/v1/messaging/settings/retention', { body: { days } }));
  const submit = (): unknown => {
    const isShorter = days > 0 && (stored === 0 || days < stored);
    return isShorter ? confirmLoss({ days }, t('shortenTitle'), t('shortenMessage', { days: formatNumber(days) }), save) : save();
  };
  return (
    <Form write onSubmit={submit}>
      <Checkbox label={t('expires')} {...form.bind('expires')} />
      {form.values.expires && <NumberField label={t('days')} help={t('daysHelp')} min={1} max={36500} required {...form.bind('days')} />}
    </Form>
  );
}

function LimitsForm(stored: { minDays: number; maxDays: number }): VNode {
  const form = useForm({ shorter: stored.minDays > 0, minDays: stored.minDays || 30, longer: stored.maxDays > 0, maxDays: stored.maxDays || 36500 });
  const { shorter, minDays, longer, maxDays } = form.values;
  const body = { minDays: shorter ? minDays : 0, maxDays: longer ? maxDays : 0 };
  const run = (): Promise<void> => announceSaved(api.put('/admin/v1/messaging/settings/space-retention', { body }));
  return (
    <Form write onSubmit={() => confirmLoss(body, t('limitsTitle'), t('limitsMessage'), run)}>
      <Checkbox label={t('shorter')} {...form.bind('shorter')} />
      {shorter && <NumberField label={t('minDays')} min={1} max={36500} required {...form.bind('minDays')} />}
      <Checkbox label={t('longer')} {...form.bind('longer')} />
      {longer && <NumberField label={t('maxDays')} min={body.minDays || 1} max={36500} required {...form.bind('maxDays')} />}
    </Form>
  );
}

async function expireNow(): Promise<void> {
  showToast(t('expired', { count: formatNumber((await api.post('/admin/v1/messaging/expire')).expired) }));
}

function EraseDialog(): VNode {
  const form = useForm({ accounts: [] as readonly string[] });
  const submit = async (): Promise<void> => {
    let count = 0;
    for (const account of form.values.accounts) count += (await api.post('/admin/v1/messaging/accounts/{account}/erase', { path: { account } })).messages;
    showToast(t('erased', { count: formatNumber(count) }));
  };
  return (
    <FormDialog title={t('erasure')} submitLabel={t('erase')} danger onSubmit={submit}>
      <Picker label={shared('users')} help={t('accountHelp')} required source={accountChoices} {...form.bind('accounts')} />
      <Notice tone="warning">{t('eraseWarning')}</Notice>
    </FormDialog>
  );
}

function Retention(): VNode {
  const query = useQuery(() => api.get('/admin/v1/messaging/settings/retention'));
  const limits = useQuery(() => api.get('/admin/v1/messaging/settings/space-retention'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card title={t('period')} description={t('periodDescription')} actions={<Button write action="expire" onClick={expireNow}>{t('expireNow')}</Button>}>
        <Loaded query={query}>{({ days }) => <PeriodForm days={days} />}</Loaded>
      </Card>
      <Card title={t('limits')} description={t('limitsDescription')}>
        <Loaded query={limits}>{(stored) => <LimitsForm {...stored} />}</Loaded>
      </Card>
      <Card title={t('erasure')} description={t('erasureDescription')}
        actions={<Button write variant="danger" action="erase" onClick={() => openDialog(<EraseDialog />)}>{t('chooseUsers')}</Button>} />
    </>
  );
}

export default definePage({ id: 'retention', section: 'compliance', order: 20, title: () => t('title'), access: settingsAccess, component: Retention });
