import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { accountChoices, lookUpNames, useNames } from '../accounts/names';
import { NameCell } from '../accounts/parts';
import { Picker } from '../accounts/picker';
import type { Messaging } from '../api/schema';
import {
  Badge, Button, Details, Dialog, FormDialog, PageHeader, PagedTable, TextArea, TextField, api, common, confirmAction, definePage, formatDateTime, missing, openDialog, splitList, useForm,
} from '../ui';
import type { PageRequest } from '../ui';
import { complianceAccess } from './access';
import { labelPattern } from './discovery';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/holds');

type Hold = Messaging['Hold'];
type Row = Hold & { nameOf: (account: string) => string };

const shownCustodians = 3;

function PlaceDialog(): VNode {
  const form = useForm({ name: '', accounts: [] as readonly string[], spaces: '' });
  const submit = (): Promise<unknown> => {
    const { name, accounts } = form.values;
    const spaces = splitList(form.values.spaces);
    if (accounts.length + spaces.length === 0) throw new Error(t('emptyScope'));
    return api.put('/api/v1/messaging/holds/{name}', { path: { name }, body: { accounts, spaces } });
  };
  return (
    <FormDialog title={t('place')} submitLabel={t('place')} onSubmit={submit}>
      <TextField label={t('matter')} help={t('matterHelp')} required pattern={labelPattern} placeholder="case-2041" {...form.bind('name')} />
      <Picker label={t('custodians')} help={t('custodiansHelp')} source={accountChoices} {...form.bind('accounts')} />
      <TextArea label={t('spaces')} help={t('spacesHelp')} rows={2} monospace {...form.bind('spaces')} />
    </FormDialog>
  );
}

function ScopeDialog({ hold }: { hold: Hold }): VNode {
  const nameOf = useNames(hold.accounts ?? []);
  return (
    <Dialog title={hold.name}>
      <Details items={[
        [t('custodians'), hold.accounts?.map((account) => <p key={account}><NameCell name={nameOf(account)} detail={account} /></p>) ?? missing],
        [t('spaces'), hold.spaces?.map((space) => <p key={space}><code>{space}</code></p>) ?? missing],
      ]} />
    </Dialog>
  );
}

function releaseHold({ name }: Hold): void {
  confirmAction({
    title: t('releaseTitle', { name }), message: t('releaseMessage'), label: t('release'),
    run: () => api.delete('/api/v1/messaging/holds/{name}', { path: { name } }),
  });
}

async function loadHolds({ cursor, limit }: PageRequest): Promise<{ rows: Row[]; next?: string }> {
  const { holds, more } = await api.get('/api/v1/messaging/holds', { query: { after: cursor, limit } });
  const names = await lookUpNames(holds.flatMap((hold) => [hold.placedBy, hold.releasedBy, ...(hold.accounts ?? []).slice(0, shownCustodians)]));
  const nameOf = (account: string): string => names.get(account)?.label ?? account;
  return { rows: holds.map((hold) => ({ ...hold, nameOf })), next: more ? holds.at(-1)?.name : undefined };
}

function formatScope({ accounts, spaces, nameOf }: Row): VNode {
  const custodians = (accounts ?? []).slice(0, shownCustodians).map(nameOf).join(', ');
  const others = (accounts?.length ?? 0) - shownCustodians;
  return <NameCell name={others > 0 ? t('andOthers', { custodians, others }) : custodians} detail={spaces && t('spaceCount', { count: spaces.length })} />;
}

function Holds(): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        <Button variant="primary" action="place" onClick={() => openDialog(<PlaceDialog />)}>{t('place')}</Button>
      </PageHeader>
      <PagedTable label={t('title')} load={loadHolds} pageSize={20} rowKey={(row) => row.name} empty={t('empty')}
        columns={[
          { header: t('matter'), cell: (row) => row.name },
          { header: common('status'), cell: (row) => <Badge tone={row.releasedBy ? 'neutral' : 'good'}>{t(row.releasedBy ? 'released' : 'inForce')}</Badge> },
          { header: t('scope'), cell: formatScope },
          { header: t('placedAt'), kind: 'nowrap', cell: (row) => <NameCell name={formatDateTime(row.placed)} detail={row.nameOf(row.placedBy)} /> },
          { header: t('releasedAt'), kind: 'nowrap', cell: (row) => <NameCell name={formatDateTime(row.released)} detail={row.releasedBy && row.nameOf(row.releasedBy)} /> },
        ]}
        actions={(row) => (
          <>
            {!row.releasedBy && <Button small variant="danger" action="release" onClick={() => releaseHold(row)}>{t('release')}</Button>}
            <Button small action="details" onClick={() => openDialog(<ScopeDialog hold={row} />)}>{shared('details')}</Button>
          </>
        )} />
    </>
  );
}

export default definePage({ id: 'holds', section: 'compliance', order: 40, title: () => t('title'), access: complianceAccess, component: Holds });
