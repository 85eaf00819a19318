// Tables: DataTable searches and pages rows in the browser, PagedTable leaves both to the server.

import type { ComponentChildren, VNode } from 'preact';
import { matchesQuery } from '../../../lib/namesearch';
import { formatNumber } from '../format';
import { Button } from '../../../ui/components/button';
import { EmptyState, Loaded } from '../../../ui/components/feedback';
import { useDebounced, useQuery } from '../../../ui/components/query';
import { common } from '../../../ui/text/common';
import { useListState } from './liststate';

export interface Column<Row> {
  readonly header: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** `number` aligns right, `code` is monospace, `nowrap` stays on one line. */
  readonly kind?: 'number' | 'code' | 'nowrap';
}

interface TableProps<Row> {
  /** The accessible name. */
  readonly label: string;
  /** Entries that are false are left out. */
  readonly columns: readonly (Column<Row> | false)[];
  readonly rowKey: (row: Row) => string;
  /** Buttons at the end of each row. */
  readonly actions?: (row: Row) => ComponentChildren;
  /** The text for an empty table, and a hint on how to fill it. */
  readonly empty: string;
  readonly emptyHint?: ComponentChildren;
  /** Controls next to the search box. */
  readonly filters?: ComponentChildren;
  readonly pageSize?: number;
  readonly isSelected?: (row: Row) => boolean;
}

const defaultPageSize = 50;

function Rows<Row>({ label, columns, rowKey, actions, empty, emptyHint, isSelected, rows, searching }: TableProps<Row> & { rows: readonly Row[]; searching: boolean }): VNode {
  if (rows.length === 0) return searching ? <EmptyState title={common('noMatches')} /> : <EmptyState title={empty}>{emptyHint}</EmptyState>;
  const visible = columns.filter((column) => column !== false);
  return (
    <div class="table" role="group" aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {visible.map(({ header, kind }) => <th key={header} scope="col" class={kind === 'number' ? kind : undefined}>{header}</th>)}
            {actions && <th scope="col"><span class="visually-hidden">{common('actions')}</span></th>}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={rowKey(row)} aria-current={isSelected?.(row) || undefined}>
              {visible.map(({ header, kind, cell }) => <td key={header} class={kind} data-label={header}>{cell(row)}</td>)}
              {actions && <td class="actions"><div>{actions(row)}</div></td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Toolbar({ search, onSearch, placeholder, children }: { search: string; onSearch?: (text: string) => void; placeholder?: string; children?: ComponentChildren }): VNode | null {
  if (!onSearch && !children) return null;
  const label = placeholder ?? common('search');
  return (
    <div class="toolbar">
      {onSearch && <input class="input" type="search" name="search" aria-label={label} placeholder={label} value={search} onInput={(event) => onSearch(event.currentTarget.value)} />}
      {children}
    </div>
  );
}

function Pager({ position, previous, next }: { position: string; previous?: () => void; next?: () => void }): VNode | null {
  if (!previous && !next) return null;
  return (
    <div class="row pager">
      <span class="muted" role="status">{position}</span>
      <Button small action="previous-page" disabled={!previous} onClick={() => previous?.()}>{common('previous')}</Button>
      <Button small action="next-page" disabled={!next} onClick={() => next?.()}>{common('next')}</Button>
    </div>
  );
}

interface DataTableProps<Row> extends TableProps<Row> {
  readonly rows: readonly Row[] | null | undefined;
  /** Returns the text in which to search a row. Without it there is no search box. */
  readonly searchText?: (row: Row) => string;
}

export function DataTable<Row>(props: DataTableProps<Row>): VNode {
  const { searchText, filters, pageSize = defaultPageSize } = props;
  const rows = props.rows ?? [];
  const [search, setSearch] = useListState(`${props.label} search`, '');
  const [requestedPage, setPage] = useListState(`${props.label} page`, 0);
  const needle = search.trim();
  const matches = searchText && needle ? rows.filter((row) => matchesQuery(searchText(row), needle)) : rows;
  const page = Math.min(requestedPage, Math.max(0, Math.ceil(matches.length / pageSize) - 1));
  const [from, to] = [page * pageSize, Math.min(matches.length, (page + 1) * pageSize)];
  const changeSearch = (text: string): void => {
    setSearch(text);
    setPage(0);
  };
  return (
    <div class="stack tight">
      <Toolbar search={search} onSearch={searchText && (rows.length > 0 || search) ? changeSearch : undefined}>{filters}</Toolbar>
      <Rows {...props} rows={matches.slice(from, to)} searching={needle !== ''} />
      <Pager position={common('range', { from: formatNumber(from + 1), to: formatNumber(to), total: formatNumber(matches.length) })}
        previous={page > 0 ? () => setPage(page - 1) : undefined} next={to < matches.length ? () => setPage(page + 1) : undefined} />
    </div>
  );
}

export interface PageRequest { readonly search: string; readonly cursor: string; readonly limit: number }

interface PagedTableProps<Row> extends TableProps<Row> {
  /** Loads the page at `cursor`, which is empty for the first. `next` is empty on the last page. */
  readonly load: (request: PageRequest) => Promise<{ rows: readonly Row[] | null | undefined; next?: string | undefined }>;
  /** The filter values that `load` uses. A change returns to the first page. */
  readonly dependencies?: readonly unknown[];
  /** The placeholder of the search box. Without it there is no search box. */
  readonly searchLabel?: string;
  readonly pollMs?: number;
}

export function PagedTable<Row>(props: PagedTableProps<Row>): VNode {
  const { load, dependencies = [], searchLabel, filters, pollMs, pageSize = defaultPageSize } = props;
  const [typed, setTyped] = useListState(`${props.label} search`, '');
  const search = useDebounced(typed.trim());
  const key = JSON.stringify([search, ...dependencies]);
  const [history, setHistory] = useListState(`${props.label} cursors`, { key, cursors: [] as readonly string[] });
  const cursors = history.key === key ? history.cursors : [];
  const cursor = cursors.at(-1) ?? '';
  const query = useQuery(() => load({ search, cursor, limit: pageSize }), [key, cursor], pollMs);
  const next = query.data?.next;
  // While a page loads, Next stays enabled so that it keeps the keyboard focus.
  const pending = !query.data && !query.error && cursors.length > 0;
  return (
    <div class="stack tight">
      <Toolbar search={typed} onSearch={searchLabel ? setTyped : undefined} placeholder={searchLabel}>{filters}</Toolbar>
      <div class="stack tight"><Loaded query={query}>{({ rows }) => <Rows {...props} rows={rows ?? []} searching={search !== ''} />}</Loaded></div>
      <Pager position={common('page', { page: cursors.length + 1 })}
        previous={cursors.length > 0 ? () => setHistory({ key, cursors: cursors.slice(0, -1) }) : undefined}
        next={next || pending ? () => next && setHistory({ key, cursors: [...cursors, next] }) : undefined} />
    </div>
  );
}
