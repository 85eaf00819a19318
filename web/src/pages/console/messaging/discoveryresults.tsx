// The results of an eDiscovery search, and their export. They are not queries that reload: each
// request is an audited disclosure.

import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { sanitizeName } from '../../../lib/messaging/attachment';
import { saveFile } from '../../messages/saving';
import { toStream } from '../../../lib/messaging/zip';
import { lookUpNames, useNames } from '../accounts/names';
import { NameCell } from '../accounts/parts';
import type { Choice } from '../accounts/picker';
import { Badge, Button, Card, DataTable, Details, Dialog, ErrorNotice, FormDialog, Notice, common, formatBytes, formatDate, formatDateTime, formatNumber, openDialog, showToast } from '../ui';
import type { DiscoveryQuery, MessageRecord, RecordFile, SpaceRecord } from './discovery';
import type { DiscoveryClient } from './discoveryclient';
import { DiscoveryExporter } from './discoveryexport';
import type { ExportSummary } from './discoveryexport';
import { countMessages, foldStates } from './discoverystates';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/discovery');
const incoming = consoleText('messaging/incoming');

const nameWebhook = ({ webhook }: Pick<MessageRecord, 'webhook'>): string | undefined => webhook && incoming(webhook.mail ? 'mailSender' : 'sender', { name: webhook.name });

const batchSize = 200;
const maxShownLength = 400;

interface Props { readonly client: DiscoveryClient; readonly query: DiscoveryQuery }

interface Found {
  readonly records: readonly MessageRecord[];
  readonly spaces: ReadonlyMap<string, SpaceRecord>;
  readonly names: ReadonlyMap<string, Choice>;
  readonly cursor: string;
}

/** Returns a signal that aborts when the component unmounts. */
function useLifetime(): AbortSignal {
  const [controller] = useState(() => new AbortController());
  useEffect(() => () => controller.abort(), []);
  return controller.signal;
}

const listMentions = (text = ''): string[] => [...text.matchAll(/<@([^>\s]+)>/g)].map((match) => match[1]!);

function useSearch({ client, query }: Props): { found: Found; busy: boolean; error: unknown; loadMore(): void } {
  const [found, setFound] = useState<Found>({ records: [], spaces: new Map(), names: new Map(), cursor: '' });
  const [status, setStatus] = useState<{ busy: boolean; error?: unknown }>({ busy: true });
  const signal = useLifetime();
  const running = useRef(false);
  const loadBatch = async (): Promise<void> => {
    const wanted = found.records.length + batchSize;
    let all = found;
    do {
      const page = await client.discovery.search(query, all.cursor, wanted - all.records.length);
      const names = await lookUpNames(page.records.flatMap((record) => [record.sender, ...record.accounts ?? [], ...listMentions(record.text)]));
      setFound(all = {
        records: [...all.records, ...page.records], cursor: page.cursor, names: new Map([...all.names, ...names]),
        spaces: new Map([...all.spaces, ...page.spaces.map((space) => [space.id, space] as const)]),
      });
    } while (all.cursor && all.records.length < wanted && !signal.aborted);
  };
  const loadMore = (): void => {
    if (running.current) return;
    running.current = true;
    setStatus({ busy: true });
    void loadBatch().then(() => undefined, (error: unknown) => error).then((error) => {
      running.current = false;
      setStatus({ busy: false, error });
    });
  };
  useEffect(loadMore, []);
  return { found, busy: status.busy, error: status.error, loadMore };
}

function QueryDetails({ query: { matter, text, senders, members, spaces, from, until } }: Pick<Props, 'query'>): VNode {
  const nameOf = useNames([...senders ?? [], ...members ?? []]);
  const filters = [
    [t('words'), text], [t('senders'), senders?.map(nameOf).join(', ')], [t('members'), members?.map(nameOf).join(', ')], [t('spaces'), spaces?.join(', ')],
    [t('from'), from && formatDate(from)], [t('until'), until && formatDate(Date.parse(until) - 1)],
  ] as const;
  const used = filters.filter(([, value]) => value);
  return <><Details items={[[t('matter'), matter ?? shared('none')], ...used]} />{used.length === 0 && <Notice tone="warning">{t('exportEverything')}</Notice>}</>;
}

export function ExportDialog({ client, query }: Props): VNode {
  const [progress, setProgress] = useState<ExportSummary>();
  const signal = useLifetime();
  const submit = async (): Promise<void> => {
    const exporter = new DiscoveryExporter(client);
    await saveFile({ name: `${query.matter ?? 'ediscovery'}.zip`, size: Number.MAX_SAFE_INTEGER }, exporter.write(query, setProgress), signal);
    const { summary } = exporter;
    showToast(t(summary.incomplete > 0 ? 'exportedIncomplete' : 'exported', { ...summary }), summary.incomplete > 0 ? 'danger' : 'neutral');
  };
  return (
    <FormDialog title={t('exportTitle')} submitLabel={t('export')} onSubmit={submit}>
      <QueryDetails query={query} />
      <p>{t('exportMessage')}</p>
      <Notice tone="warning">{t('exportWarning')}</Notice>
      <p class="muted" role="status">{progress && t('exporting', { ...progress })}</p>
    </FormDialog>
  );
}

function RecordDialog({ record, space }: { record: MessageRecord; space: SpaceRecord | undefined }): VNode {
  const [members, former] = [space?.members ?? [], space?.formerMembers ?? []];
  const nameOf = useNames([record.sender, record.deletedBy, ...members, ...former]);
  const listAccounts = (accounts: readonly string[]): VNode[] => accounts.map((id) => <p key={id}>{nameOf(id) !== id && `${nameOf(id)} `}<code class="muted">{id}</code></p>);
  return (
    <Dialog wide title={t('message')}>
      {record.text && <p class="message-text">{record.text}</p>}
      <Details items={[
        [t('sent'), <>{formatDateTime(record.created)} <code class="muted">{record.created}</code></>],
        [t('sender'), nameWebhook(record) ?? listAccounts([record.sender])],
        [t('space'), <>{space?.title} <code class="muted">{record.space}</code></>],
        [t('sequence'), String(record.sequence)],
        Boolean(record.replaced) && [t('replaced'), formatDateTime(record.replaced)],
        Boolean(record.deletedBy) && [t('deletedBy'), record.deletedBy === 'policy' ? t('policy') : listAccounts([record.deletedBy!])],
        [t('participants'), listAccounts(members)],
        former.length > 0 && [t('formerParticipants'), listAccounts(former)],
      ]} />
    </Dialog>
  );
}

function Content({ record, nameOf, download }: { record: MessageRecord; nameOf: (account: string) => string; download: (file: RecordFile) => Promise<void> }): VNode {
  const text = [...(record.text ?? record.meeting ?? '').replace(/<@([^>\s]+)>/g, (_, account: string) => `@${nameOf(account)}`)];
  return (
    <div class="stack compact">
      {record.kind !== 'text' && <span class="muted">{t.value('kind', record.kind)}{record.accounts && `: ${record.accounts.map(nameOf).join(', ')}`}</span>}
      {text.length > 0 && <span class="message-text">{text.slice(0, maxShownLength).join('')}{text.length > maxShownLength && '…'}</span>}
      <div class="row">
        {record.files?.map((file) => <Button key={file.id} small action="download" onClick={() => download(file)}>{sanitizeName(file.name)} ({formatBytes(file.size)})</Button>)}
        {record.deletedBy && <Badge tone="danger">{t('deleted')}</Badge>}
        {record.replaced && <Badge tone="warning">{t('preserved')}</Badge>}
        {Boolean(record.revision) && <Badge>{t('edited')}</Badge>}
        {record.unreadable && <Badge tone="danger">{t('unreadable')}</Badge>}
      </div>
    </div>
  );
}

/** `isOutdated` says that the form has another query by now. */
export function Results({ client, query, isOutdated, onExport }: Props & { isOutdated: boolean; onExport: () => void }): VNode {
  const { found: { records, spaces, names, cursor }, busy, error, loadMore } = useSearch({ client, query });
  const signal = useLifetime();
  const nameOf = (account: string): string => names.get(account)?.label ?? account;
  const download = (record: MessageRecord, file: RecordFile): Promise<void> =>
    saveFile({ name: sanitizeName(file.name), size: file.size }, toStream(client.discovery.readFile(record.space, file)), signal);
  const saveBoard = async (record: MessageRecord): Promise<void> => {
    const count = await (await import('./discoveryboard')).saveWhiteboard(client.discovery, record);
    if (count > 0) showToast(t('whiteboardIncomplete', { count }), 'danger');
  };
  const describeSpace = (id: string): string => spaces.get(id)?.title || t(spaces.get(id)?.kind === 'direct' ? 'direct' : 'untitled');
  const count = formatNumber(countMessages(records));
  return (
    <Card title={t('results')} description={<span role="status">{t(busy ? 'searching' : cursor || error ? 'partial' : 'complete', { count })}</span>}
      actions={(
        <>
          {Boolean(cursor || error) && <Button action="more" onClick={loadMore}>{error ? common('retry') : t('more')}</Button>}
          {records.length > 0 && <Button variant="primary" action="export" onClick={onExport}>{t('exportAll')}</Button>}
        </>
      )}>
      {isOutdated && <Notice>{t('outdated')}</Notice>}
      <ErrorNotice error={error} />
      {(records.length > 0 || (!busy && !error)) && (
        <DataTable label={t('results')} rows={foldStates(records)} rowKey={(row) => `${row.space}/${row.version}/${row.sequence}`} empty={common('noMatches')}
          columns={[
            { header: t('sent'), kind: 'nowrap', cell: (row) => formatDateTime(row.created) },
            { header: t('sender'), cell: (row) => <NameCell name={nameWebhook(row) ?? nameOf(row.sender)} detail={row.webhook?.username ?? names.get(row.sender)?.detail} /> },
            { header: t('space'), cell: (row) => <NameCell name={describeSpace(row.space)} detail={t('participantCount', { count: spaces.get(row.space)?.members?.length ?? 0 })} /> },
            { header: t('message'), cell: (row) => <Content record={row} nameOf={nameOf} download={(file) => download(row, file)} /> },
          ]}
          actions={(row) => (
            <>
              {row.whiteboard && <Button small action="save-whiteboard" onClick={() => saveBoard(row)}>{t('saveWhiteboard')}</Button>}
              <Button small action="details" onClick={() => openDialog(<RecordDialog record={row} space={spaces.get(row.space)} />)}>{shared('details')}</Button>
            </>
          )} />
      )}
    </Card>
  );
}
