// The section of the account page that lists and revokes the user's links, tokens, codes and webhooks.
// It is loaded on demand, with its text.

import { call, failureOf } from '../../lib/api';
import type { App } from '../meeting/app';
import { language, raw, t } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { grantText } from '../../ui/text/grants';
import { h } from '../../ui/dom';
import { problemBox } from '../../ui/parts';
import './grants.css';

interface Grant {
  readonly id: string;
  readonly kind: string;
  readonly subject?: string;
  readonly scope?: string;
  readonly createdAt?: string;
  readonly expiresAt?: string;
  readonly ended?: string;
}
interface GrantPage { readonly grants: readonly Grant[]; readonly next?: string }
interface OwnGrant extends Grant { revoke(): Promise<unknown> }

const pageSize = 8;
/** Other sections of the page list these. */
const listedElsewhere = ['device', 'oauth-grant'];

function translate(key: string): Text {
  return grantText.has(key) ? grantText(key) : raw(key.slice(key.indexOf('.') + 1));
}

async function fetchGrants(send: (method: string, path: string) => Promise<unknown>, path: string, cursorName: string): Promise<OwnGrant[]> {
  const all: Grant[] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page = await send('GET', cursor ? `${path}?${cursorName}=${encodeURIComponent(cursor)}` : path) as GrantPage;
    all.push(...page.grants.filter(({ kind, ended }) => !listedElsewhere.includes(kind) && ended !== 'revoked'));
    cursor = page.next;
  }
  return all.map((grant) => ({ ...grant, revoke: () => send('DELETE', `${path}/${encodeURIComponent(grant.id)}`) }));
}

function describeEnd({ ended, expiresAt }: Grant): Text {
  if (ended) return translate(`ended.${ended}`);
  return expiresAt ? raw(translate('expires') + new Date(expiresAt).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' })) : translate('noExpiry');
}

function renderButton(text: Text, action: string, click: () => void, kind = ''): HTMLElement {
  return h('button', { class: `button small ${kind}`, type: 'button', data: { action }, on: { click } }, text);
}

function renderRow(grant: Grant, revoke: () => void): HTMLElement {
  const [kind, detail] = [translate(`kind.${grant.kind}`), raw([grant.subject, grant.scope].filter(Boolean).join(' · '))];
  const label = raw(`${translate('revoke')}: ${kind} ${detail}`);
  const ask = renderButton(translate('revoke'), 'revoke-grant', () => {
    ask.replaceWith(confirmation);
    cancel.focus();
  });
  const cancel = renderButton(t('people.remove.no'), 'no', () => {
    confirmation.replaceWith(ask);
    ask.focus();
  });
  const confirmation = h('div', { class: 'confirm', role: 'alertdialog', label }, h('p', {}, translate('revokeMessage')),
    h('div', { class: 'row end' }, cancel, renderButton(translate('revoke'), 'revoke-grant-confirm', revoke, 'danger')));
  ask.ariaLabel = label;
  return h('li', { data: { grant: grant.kind } },
    h('div', {}, h('span', { class: 'device-name' }, kind), h('span', {}, detail), h('span', { class: 'help' }, describeEnd(grant))), ask);
}

/** Fills the section with the grants of both services, newest first. It stays hidden if there are none. */
export async function showGrants(app: App, section: HTMLElement, shown = pageSize): Promise<void> {
  const results = await Promise.allSettled([
    fetchGrants((method, path) => call(method, path), '/api/v1/grants', 'cursor'),
    fetchGrants((method, path) => app.account.do.callIdentity(method, path), '/v1/grants', 'after'),
  ]);
  if (!app.account.state.user) return;
  const grants = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    .sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? ''));
  // A service of an earlier release has no such route.
  const failure = results.flatMap((result) => (result.status === 'rejected' ? [failureOf(result.reason).code] : [])).find((code) => code !== 'not_found');
  const [list, problem] = [h('ul', { class: 'applications grants' }), problemBox()];
  const revoke = async (grant: OwnGrant): Promise<void> => {
    await grant.revoke();
    app.notice(translate('revoked'));
    await showGrants(app, section, Math.max(pageSize, list.childElementCount));
    section.querySelector('button')?.focus();
  };
  const appendRows = (count: number): void => {
    list.append(...grants.splice(0, count).map((grant) => renderRow(grant, () => void revoke(grant).catch((e: unknown) => problem.show(failureOf(e).code)))));
    more.hidden = grants.length === 0;
  };
  const more = h('div', {}, renderButton(translate('more'), 'more-grants', () => appendRows(4 * pageSize)));
  section.hidden = grants.length === 0 && !failure;
  section.replaceChildren(h('h2', {}, translate('title')), h('p', { class: 'help' }, translate('help')), list, more, problem.element);
  appendRows(shown);
  problem.show(failure ?? '');
}
