// The search of messages, which takes the place of the sidebar. The query is not part of the address,
// because browsers store addresses and send them to the server.

import { link } from '../account/corner';
import { failureOf } from '../../lib/api';
import { language, raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { describeError, m } from '../../ui/text/messaging';
import { h, setAttribute, setChildren, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import type { Message } from '../../lib/messaging/message';
import type { SearchHit, SearchQuery, SearchResults } from '../../lib/messaging/search';
import { PartCache, iconButton, isComposing, onChange, pathOfSpace, textButton } from './context';
import type { Context, Part } from './context';
import { nameOf, titleOf } from './names';
import { searchFilters } from './searchfilters';
import { flattenMarkdown, renderSnippet } from './snippet';

const keyOf = ({ space, message }: SearchHit): string => `${space.id} ${message.sequence}`;

export class SearchPanel implements Part {
  readonly element: HTMLElement;
  private readonly context: Context;
  private readonly input = h('input', { class: 'input', id: 'msg-search-text', type: 'search', autocomplete: 'off', maxLength: 200, label: m('searchMessages'), placeholder: m('searchPlaceholder') });
  private readonly filters: ReturnType<typeof searchFilters>;
  private readonly status = h('p', { class: 'help', role: 'status' });
  private readonly limited = h('p', { class: 'msg-search-note', role: 'status' });
  private readonly list = h('ul');
  private readonly more = textButton(m('searchMore'), 'more-results', () => this.load());
  private readonly stopFollowing: () => void;
  private rows = new PartCache<Part>();
  private query: SearchQuery | null = null;
  private results: SearchResults | null = null;
  private loading = false;
  private error = '';
  private opened = '';

  constructor(context: Context, text: string, dismiss: () => void) {
    this.context = context;
    this.filters = searchFilters(context, () => this.search());
    this.input.value = text;
    this.input.enterKeyHint = 'search';
    const form = h('form', { class: 'search', role: 'search', on: { submit: (e) => { e.preventDefault(); this.search(); } } }, icon('search'), this.input);
    this.element = h('section', { class: 'msg-sidebar msg-search', label: m('searchMessages'), on: { keydown: (e) => this.handleKey(e, dismiss) } },
      h('header', { class: 'msg-bar' }, h('h1', {}, m('searchMessages')), iconButton('close', m('searchClose'), 'close-search', dismiss)),
      form, this.filters.element, h('div', { class: 'msg-spaces' }, this.limited, this.status, this.list, this.more));
    this.stopFollowing = context.client.on('message', (space, message) => this.replaceMessage(space.id, message));
    this.search();
  }

  focus(): void {
    this.input.focus();
  }

  update(): void {
    const { results, context: { client } } = this;
    const hits = (results?.hits ?? []).filter(({ space, message }) => message.content && message.sequence > space.info.expired && client.getSpace(space.id));
    this.filters.update();
    setChildren(this.list, this.rows.sync(hits, (hit) => `${keyOf(hit)} ${hit.message.revision}`, (hit) => this.createRow(hit)).map((row) => row.element));
    setAttribute(this.list, 'aria-busy', String(this.loading));
    setText(this.status, this.describeStatus(hits.length));
    setText(this.limited, this.describeLimits());
    this.more.hidden = !this.error && !results?.next;
    setText(this.more, m(this.error ? 'retry' : 'searchMore'));
  }

  close(): void {
    this.query = null;
    this.stopFollowing();
  }

  private describeLimits(): Text {
    const { results, query, context: { client } } = this;
    const foreign = client.spaces.some(({ id, info }) => info.host && (!query?.space || id === query.space));
    if (results?.scope === 'loaded') return m(foreign && query?.space ? 'searchForeignLoaded' : 'searchLoadedOnly');
    return results?.incomplete ? m('searchIncomplete') : results && foreign ? m('searchForeignOmitted') : raw('');
  }

  private describeStatus(count: number): Text {
    if (this.error) return describeError(this.error);
    if (this.loading) return m('searching');
    if (!this.results) return m('searchHelp');
    return m(this.results.next ? 'searchCountMore' : count === 0 ? 'searchCountNone' : count === 1 ? 'searchCountOne' : 'searchCount', { count });
  }

  private search(): void {
    const text = this.input.value.trim();
    this.query = text ? { text, ...this.filters.read() } : null;
    this.results = null;
    this.rows = new PartCache(); // the same message may have other matches
    this.loading = false;
    this.load();
  }

  /** Loads the first or the next page. The response to a replaced query is ignored. */
  private load(): void {
    const { query, results: previous, context } = this;
    this.error = '';
    context.redraw();
    if (!query || this.loading) return;
    this.loading = true;
    void context.client.search(previous ? { ...query, before: previous.next } : query).catch((e: unknown) => failureOf(e).code).then((page) => {
      if (this.query !== query) return;
      this.loading = false;
      if (typeof page === 'string') this.error = page;
      else {
        this.results = { ...page, hits: [...this.results?.hits ?? [], ...page.hits], incomplete: page.incomplete || Boolean(previous?.incomplete) };
        this.filters.offerSenders(page.hits.map(({ message }) => message.sender));
      }
      context.redraw();
    });
  }

  private replaceMessage(space: string, message: Message): void {
    if (!this.results) return;
    this.results = { ...this.results, hits: this.results.hits.map((hit) => (hit.space.id === space && hit.message.sequence === message.sequence ? { ...hit, message } : hit)) };
    this.context.redraw();
  }

  private handleKey(e: KeyboardEvent, dismiss: () => void): void {
    if (isComposing(e) || e.altKey) return;
    const stops = [this.input, ...this.list.querySelectorAll('a')];
    const at = stops.indexOf(e.target as HTMLAnchorElement);
    if (e.key === 'Escape') dismiss();
    else if (at >= 0 && (e.key === 'ArrowDown' || e.key === 'ArrowUp')) stops[at + (e.key === 'ArrowDown' ? 1 : -1)]?.focus();
    else return;
    e.preventDefault();
  }

  private createRow(hit: SearchHit): Part {
    const { app, client } = this.context;
    const { space, message: { sequence, thread, sender, created, content }, matches } = hit;
    const anchor = link(app, pathOfSpace(space.id, thread, sequence), 'msg-hit');
    anchor.addEventListener('click', () => { this.opened = keyOf(hit); });
    const draw = onChange((name: Text, title: Text, text: string) => {
      const snippet = h('span', { class: 'msg-snippet' }, ...renderSnippet(text, matches));
      snippet.dir = 'auto';
      anchor.replaceChildren(
        h('span', { class: 'msg-head' }, h('strong', {}, name), h('time', {}, raw(created.toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' })))),
        h('span', { class: 'msg-tagged help' }, h('span', {}, title), thread > 0 && h('span', { class: 'msg-tag' }, m('thread'))), snippet,
        ...(content?.files ?? []).map(({ name: file }) => h('span', { class: 'msg-snippet file' }, icon('file'), h('bdi', {}, ...renderSnippet(file, matches)))));
    });
    return {
      element: h('li', {}, anchor),
      update: () => {
        draw(nameOf(client, sender), titleOf(client, space), flattenMarkdown(client, content?.text ?? ''));
        setAttribute(anchor, 'aria-current', String(this.opened === keyOf(hit)));
      },
    };
  }
}
