import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { lookUpNames, useNames } from '../accounts/names';
import { Picker } from '../accounts/picker';
import type { Sip } from '../api/schema';
import { Badge, Button, DataTable, DocumentDialog, Loaded, TextField, api, common, confirmAction, missing, openDialog, useDocumentForm, useQuery } from '../ui';
import { formatUser, userChoices } from './accountdialog';

const t = consoleText('telephony/extensions');
const accountText = consoleText('telephony/accounts');
const shared = consoleText('telephony/trunks');

interface Row {
  readonly name: string;
  readonly entry: Sip['Extension'];
  readonly phones: string;
}

async function loadRows(): Promise<Row[]> {
  const [{ extensions }, { accounts }] = await Promise.all([api.get('/admin/v1/sip/extensions'), api.get('/admin/v1/sip/accounts')]);
  const phones = new Map<string, string[]>();
  for (const { user, username = '' } of accounts) if (user) phones.set(user, [...phones.get(user) ?? [], username]);
  return extensions.map((entry) => ({ name: entry.extension ?? '', entry, phones: phones.get(entry.user)?.join(', ') ?? '' }));
}

export function ExtensionDialog({ entry }: { entry?: Sip['Extension'] }): VNode {
  const form = useDocumentForm({
    name: 'sip-extension', document: entry ?? { user: '' }, fields: { user: { format: formatUser } },
    read: entry && (() => api.read('/admin/v1/sip/extensions/{name}', { path: { name: entry.extension ?? '' } })),
    toValues: ({ extension = '', user, number = '', displayName = '' }: Sip['Extension']) => ({ extension, user, number, displayName }),
    async save({ values, version }) {
      const { extension: name, user } = values;
      const isTaken = !entry && (await api.get('/admin/v1/sip/extensions')).extensions.some(({ extension }) => extension === name);
      if (isTaken) throw new Error(shared('exists', { name }));
      const displayName = values.displayName || ((await lookUpNames([user])).get(user)?.label ?? '');
      await api.put('/admin/v1/sip/extensions/{name}', { path: { name }, body: { ...values, displayName }, version, create: !entry });
    },
  });
  const { extension: name, user } = form.values;
  return (
    <DocumentDialog form={form} title={entry ? t('edit', { name }) : t('add')}>
      {!entry && <TextField label={t('extension')} help={t('extensionHelp')} required pattern="[0-9]{2,6}" {...form.bind('extension')} />}
      <Picker label={accountText('user')} name="user" required source={userChoices} value={user ? [user] : []}
        onChange={(users) => form.bind('user').onChange(users.at(-1) ?? '')} />
      <TextField label={t('number')} help={t('numberHelp')} {...form.bind('number')} />
      <TextField label={accountText('displayName')} help={t('displayNameHelp')} {...form.bind('displayName')} />
    </DocumentDialog>
  );
}

const confirmDeletion = (name: string): void => confirmAction({
  title: shared('deleteTitle', { name }), message: t('deleteMessage'), label: common('delete'),
  run: () => api.delete('/admin/v1/sip/extensions/{name}', { path: { name } }),
});

export function Extensions(): VNode {
  const query = useQuery(loadRows);
  const findName = useNames(query.data?.map(({ entry }) => entry.user) ?? []);
  const renderUser = ({ entry: { user, userState = 'active' } }: Row): VNode => (
    <>{findName(user)} {userState !== 'active' && <Badge tone="warning">{accountText.value('userState', userState)}</Badge>}</>
  );
  return (
    <Loaded query={query}>{(rows) => (
      <DataTable label={t('tab.extensions')} rows={rows} rowKey={({ name }) => name} empty={t('empty')} emptyHint={t('emptyHint')}
        searchText={({ name, entry, phones }) => [name, entry.number, entry.displayName, findName(entry.user), phones].join(' ')}
        columns={[
          { header: t('extension'), cell: ({ name, entry }) => <><strong>{name}</strong><span class="help">{entry.displayName}</span></> },
          { header: accountText('user'), cell: renderUser },
          { header: t('number'), kind: 'nowrap', cell: ({ entry }) => entry.number || missing },
          { header: accountText('title'), cell: ({ phones }) => phones || missing },
        ]}
        actions={({ name, entry }) => (
          <>
            <Button small write action="edit" onClick={() => openDialog(<ExtensionDialog entry={entry} />)}>{common('edit')}</Button>
            <Button small write variant="danger" action="delete" onClick={() => confirmDeletion(name)}>{common('delete')}</Button>
          </>
        )} />
    )}</Loaded>
  );
}
