// The chat: lines of everybody, who came and went between them, and one to write.

import { localizeLink } from '../../../lib/appliance';
import type { App } from '../app';
import { clock, raw, t } from '../../../ui/i18n';
import { pieces } from '../../../lib/links';
import { isAllowed } from '../../../lib/meeting/permissions';
import { timeline } from '../../../lib/meeting/state';
import type { ChatLine, Passage, State } from '../../../lib/meeting/state';
import { limits } from '../../../lib/wire';
import { h, setAttribute, setChildren } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { menuFor } from '../../../ui/menu';
import type { Entry } from '../../../ui/menu';
import { hue, panelHead } from '../../../ui/parts';
import type { View } from '../../../ui/view';

const bytes = new TextEncoder();
const togetherMs = 3 * 60_000;
const nearEnd = 60; // pixels: whoever is as far down wants to see what comes

export function chatView(app: App): View {
  const list = h('ol');
  const log = h('div', { class: 'chat', role: 'log', live: 'polite', label: t('chat.title'), tabIndex: 0 }, list);
  const empty = h('div', { class: 'empty' }, icon('chat'),
    h('strong', {}, t('chat.empty.title')), h('p', {}, t('chat.empty.text')));
  const long = h('p', { class: 'help warn', role: 'alert', hidden: true }, t('chat.long'));
  const editing = h('div', { class: 'editing', hidden: true }, h('span', {}, t('chat.editing')),
    h('button', { class: 'button small', type: 'button', on: { click: () => app.editLine('') } }, t('people.remove.no')));
  const quiet = h('p', { class: 'help', hidden: true }, t('chat.quiet'));
  const input = h('textarea', {
    class: 'input', rows: 1, placeholder: t('chat.placeholder'), label: t('chat.placeholder'),
    on: {
      input: () => app.store.dispatch({ type: 'draft', text: input.value }),
      keydown: (e) => {
        if (e.key === 'Escape' && app.state.editing) {
          e.stopPropagation(); // the panel stays
          app.editLine('');
        }
        // Enter ends a conversion in a Japanese input method before it sends anything.
        if (e.key !== 'Enter' || e.shiftKey || e.isComposing) return;
        e.preventDefault();
        send();
      },
    },
  });
  const button = h('button', { class: 'round primary', type: 'submit', label: t('chat.send'), title: t('chat.send'), data: { action: 'send' } }, icon('send'));
  const tooLong = () => bytes.encode(input.value.trim()).length > limits.chatBytes;
  const send = () => {
    if (!tooLong()) void app.sendChat(input.value);
  };
  const form = h('form', { class: 'composer', on: { submit: (e) => { e.preventDefault(); send(); } } }, input, button);
  const element = h('aside', { class: 'panel', label: t('chat.title') },
    panelHead(t('chat.title'), () => app.panel('chat')),
    empty, log,
    h('footer', {}, long, quiet, editing, form));

  const { unreadFrom } = app.state; // as it was when the panel opened
  const rows = new Map<string, { drawn: string; element: HTMLElement }>();
  let drawn: unknown[] = [];

  const draw = (s: State) => {
    const now = [s.chat, s.passages, s.role, s.encryption.mode];
    if (now.every((value, i) => value === drawn[i])) return;
    const first = drawn.length === 0;
    const atEnd = first || log.scrollHeight - log.scrollTop - log.clientHeight < nearEnd;
    drawn = now;
    const keys = new Set<string>();
    let before: ChatLine | undefined;
    // Nobody reads who came before the first line was written.
    const entries = timeline(s);
    const from = entries.findIndex((entry) => 'text' in entry);
    setChildren(list, entries.slice(from < 0 ? entries.length : from).map((entry) => {
      const line = 'text' in entry ? entry : undefined;
      const key = line ? line.id : `${entry.id} ${entry.at}`;
      const fresh = line !== undefined && line.id === unreadFrom;
      const together = line !== undefined && !fresh && before?.from === line.from && line.at - before.at < togetherMs;
      const look = line ? `${together} ${line.edited ?? ''} ${s.role} ${s.encryption.mode}` : '';
      before = line;
      keys.add(key);
      const known = rows.get(key);
      if (known?.drawn === look) return known.element;
      const made = line ? bubble(app, line, s, together, fresh) : passage(entry as Passage);
      rows.set(key, { drawn: look, element: made });
      return made;
    }));
    for (const key of rows.keys()) if (!keys.has(key)) rows.delete(key);
    const mark = first ? list.querySelector('.unseen') : null;
    requestAnimationFrame(() => {
      if (mark) mark.scrollIntoView({ block: 'start' });
      else if (atEnd) log.scrollTo({ top: log.scrollHeight });
    });
  };

  return {
    element,
    update(s: State) {
      if (input.value !== s.draft) {
        input.value = s.draft;
        if (s.editing) input.focus();
      }
      input.style.setProperty('height', 'auto');
      input.style.setProperty('height', `${Math.min(input.scrollHeight + 2, 140)}px`);
      const over = tooLong();
      const hushed = !isAllowed(s, 'chat') || (s.people.find((p) => p.id === s.me)?.quiet ?? false);
      quiet.textContent = t(isAllowed(s, 'chat') ? 'chat.quiet' : 'application.readOnly');
      long.hidden = !over;
      quiet.hidden = !hushed;
      form.hidden = hushed;
      editing.hidden = !s.editing;
      button.disabled = over || s.draft.trim() === '';
      empty.hidden = s.chat.length > 0;
      log.hidden = s.chat.length === 0;
      draw(s);
    },
  };
}

function bubble(app: App, line: ChatLine, s: State, together: boolean, fresh: boolean): HTMLElement {
  const own = s.mine.includes(line.from);
  const at = new Date(line.at);
  const who = h('bdi', { class: 'chat-name' }, own ? t('chat.you') : raw(line.name));
  who.style.setProperty('--hue', String(hue(line.name)));
  const time = h('time', {}, clock(at));
  setAttribute(time, 'datetime', at.toISOString());
  const words = pieces(line.text).map(({ text, href }) =>
    (href ? h('a', { href: localizeLink(href), target: '_blank', rel: 'noopener noreferrer' }, raw(text)) : raw(text)));
  const text = h('div', { class: 'bubble' }, ...words, line.edited !== undefined && h('span', { class: 'edited' }, t('chat.edited')),
    s.encryption.mode === 'encrypted' && !line.sealed && h('span', { class: 'unencrypted' }, t('e2ee.chat.plain')));
  text.dir = 'auto';
  return h('li', { class: `line${own ? ' own' : ''}`, data: { id: line.id } },
    fresh && h('div', { class: 'unseen' }, t('chat.unseen')),
    !together && h('div', { class: 'line-head' }, who, time),
    h('div', { class: 'line-body' }, text, ...actions(app, line, own, s.role === 'host')));
}

function actions(app: App, line: ChatLine, own: boolean, host: boolean): HTMLElement[] {
  if (!own && !host) return [];
  const more = h('button', { class: 'plain line-more', type: 'button', label: t('chat.more'), data: { action: 'line' } }, icon('more'));
  return [more, menuFor(more, t('chat.more'), () => {
    const remove: Entry = { action: 'delete', glyph: 'close', danger: true, label: t('chat.delete'), run: () => void app.deleteLine(line.id) };
    return own ? [{ action: 'edit', glyph: 'edit', label: t('chat.edit'), run: () => app.editLine(line.id) }, remove] : [remove];
  })];
}

function passage({ name, came }: Passage): HTMLElement {
  return h('li', { class: 'passage' }, t(came ? 'notice.joined' : 'notice.left', { name }));
}
