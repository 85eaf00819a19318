import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { Card, DataTable, Details, Form, PageHeader, TextField, accountRoles, api, common, definePage, formatDateTime, useForm } from '../ui';
import { formatDevice } from './deviceactions';
import { RoleBadges, StateBadge } from './parts';

const devices = consoleText('accounts/devices');
const features = consoleText('accounts/features');
const shared = consoleText('accounts/shared');
const t = consoleText('accounts/support');

function Result({ view }: { view: Identity['SupportView'] }): VNode {
  return (
    <Card title={view.name} description={view.email}>
      <Details items={[
        [common('status'), <StateBadge state={view.state} />], [shared('roles'), <RoleBadges roles={view.roles} />],
        [shared('groups'), view.groups.join(', ') || shared('none')],
        [t('disabledFeatures'), view.disabledFeatures.map((name) => features.value('feature', name)).join(', ') || shared('none')],
        [shared('created'), formatDateTime(view.created)], Boolean(view.seen) && [shared('lastActive'), formatDateTime(view.seen)],
      ]} />
      {view.devices && (
        <DataTable label={devices('title')} rows={view.devices} rowKey={(row) => row.id} empty={devices('empty')}
          columns={[
            { header: shared('device'), cell: (row) => formatDevice(row) },
            { header: devices('signedInAt'), kind: 'nowrap', cell: (row) => formatDateTime(row.created) },
            { header: shared('lastActive'), kind: 'nowrap', cell: (row) => formatDateTime(row.seen) },
          ]} />
      )}
    </Card>
  );
}

function Support(): VNode {
  const form = useForm({ email: '', reason: '' });
  const [view, setView] = useState<Identity['SupportView']>();
  const submit = async (): Promise<void> => {
    setView(undefined);
    setView(await api.post('/v1/support/lookup', { body: form.values }));
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card>
        <Form onSubmit={submit} submitLabel={t('lookUp')}>
          <div class="fields">
            <TextField label={shared('email')} type="email" required {...form.bind('email')} />
            <TextField label={t('reason')} help={t('reasonHelp')} required maxLength={64} {...form.bind('reason')} />
          </div>
        </Form>
      </Card>
      <div role="status">{view && <Result view={view} />}</div>
    </>
  );
}

export default definePage({ id: 'support', section: 'accounts', order: 50, title: () => t('title'), access: accountRoles({ write: ['support'] }), component: Support });
