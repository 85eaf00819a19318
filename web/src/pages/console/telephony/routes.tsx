import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Sip } from '../api/schema';
import {
  Button, Checkbox, DataTable, DocumentDialog, Loaded, SelectField, TextField, api, common, confirmAction, missing, openDialog, splitList, useDocumentForm,
  useQuery,
} from '../ui';
import { namePattern, omitEmpty } from './fields';

const t = consoleText('telephony/trunks');

type Route = Sip['Route'];

export function RouteDialog({ route = { direction: 'inbound', number: '' } }: { route?: Route }): VNode {
  const form = useDocumentForm({
    name: 'sip-route', document: route,
    lists: { trunks: 'commas' },
    read: route.name ? () => api.read('/admin/v1/sip/routes/{name}', { path: { name: route.name ?? '' } }) : undefined,
    toValues: (stored) => ({ name: '', label: '', meeting: '', language: '' as const, unlisted: false, ...stored, trunks: stored.trunks?.join(', ') ?? '' }),
    async save({ values: { name, direction, number, trunks, ...inbound }, version }) {
      if (!route.name && (await api.get('/admin/v1/sip/routes')).routes?.some((other) => other.name === name)) throw new Error(t('exists', { name }));
      const body = { direction, number, trunks: splitList(trunks), ...(direction === 'inbound' ? omitEmpty(inbound) : {}) };
      await api.put('/admin/v1/sip/routes/{name}', { path: { name }, body, version, create: !route.name });
    },
  });
  const { name, direction } = form.values;
  return (
    <DocumentDialog form={form} title={route.name ? t('editRoute', { name }) : t('addRoute')}>
      {!route.name && <TextField label={common('name')} help={t('nameHelp')} required pattern={namePattern} {...form.bind('name')} />}
      <SelectField label={t('direction')} options={[['inbound', t('direction.inbound')], ['outbound', t('direction.outbound')]]} {...form.bind('direction')} />
      <TextField label={t('number')} help={t(`numberHelp.${direction}`)} required {...form.bind('number')} />
      <TextField label={t('tab.trunks')} help={t(`trunksHelp.${direction}`)} required={direction === 'outbound'} {...form.bind('trunks')} />
      {direction === 'inbound' && (
        <>
          <TextField label={t('meeting')} help={t('meetingHelp')} {...form.bind('meeting')} />
          <div class="fields">
            <TextField label={t('label')} {...form.bind('label')} />
            <SelectField label={t('language')} options={[['', t('default')], ['en', t('language.en')], ['ja', t('language.ja')]]} {...form.bind('language')} />
          </div>
          <Checkbox label={t('unlisted')} {...form.bind('unlisted')} />
        </>
      )}
    </DocumentDialog>
  );
}

export function Routes(): VNode {
  const query = useQuery(() => api.get('/admin/v1/sip/routes'));
  const remove = ({ name = '' }: Route): void => confirmAction({
    title: t('deleteTitle', { name }), message: t('deleteRoute'), label: common('delete'), run: () => api.delete('/admin/v1/sip/routes/{name}', { path: { name } }),
  });
  return (
    <Loaded query={query}>{({ routes }) => (
      <DataTable label={t('tab.routes')} rows={routes} rowKey={({ name = '' }) => name} empty={t('noRoutes')} emptyHint={t('noRoutesHint')}
        searchText={({ name, number, label }) => [name, number, label].join(' ')}
        columns={[
          { header: common('name'), cell: ({ name }) => <strong>{name}</strong> },
          { header: t('direction'), cell: ({ direction }) => t(`direction.${direction}`) },
          { header: t('number'), kind: 'code', cell: ({ number }) => number },
          { header: t('tab.trunks'), cell: ({ trunks }) => trunks?.join(', ') || common('all') },
          { header: t('label'), cell: ({ label }) => label || missing },
          { header: t('meeting'), kind: 'code', cell: ({ meeting }) => meeting || missing },
        ]}
        actions={(route) => (
          <>
            <Button small write action="edit" onClick={() => openDialog(<RouteDialog route={route} />)}>{common('edit')}</Button>
            <Button small write variant="danger" action="delete" onClick={() => remove(route)}>{common('delete')}</Button>
          </>
        )} />
    )}</Loaded>
  );
}
