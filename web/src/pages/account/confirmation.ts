// The cards of a sign-in that awaits confirmation, and of a device that can confirm one.

import './confirmation.css';
import type { App } from '../meeting/app';
import { raw } from '../../ui/i18n';
import { confirmationText as c } from '../../ui/text/confirmation';
import { h } from '../../ui/dom';
import type { ConfirmationService, Unconfirmed } from '../../lib/account/confirmationservice';
import { field, form } from './form';

export const confirmationPollMs = 3000;
// The search for another device's sign-in slows down, because each one may add to the KMS's audit log.
const maxOfferPollMs = 30_000;

const serviceOf = (app: App): Pick<ConfirmationService, keyof ConfirmationService> => app.account.remote<ConfirmationService, keyof ConfirmationService>('confirmation');

/** Null if the current sign-in needs no confirmation. */
export const readUnconfirmed = (app: App): Promise<Unconfirmed | null> => serviceOf(app).readOwn();

export function waitingCard({ code, cause, address }: Unconfirmed): HTMLElement {
  return h('section', { class: 'card stack confirmation', data: { confirmation: 'waiting' } },
    h('h2', {}, c('waitingTitle')),
    h('p', {}, c(cause === 'provider' ? 'afterProvider' : cause === 'link' ? 'afterLink' : 'afterReset')),
    h('p', { class: 'confirmation-code' }, raw(code)),
    h('ul', {}, h('li', {}, c('byDevice')), h('li', {}, c('byOfficer', { address }))),
    h('p', { class: 'help', role: 'status' }, c('meanwhile')));
}

function offerCard(app: App, address: string): HTMLElement {
  const code = field('confirmation-code', { label: 'confirmation.code', autocomplete: 'off' });
  const run = async (): Promise<void> => {
    await serviceOf(app).confirm(code.value);
    card.remove();
    app.notice(c('confirmed'));
  };
  const card = h('section', { class: 'card stack confirmation', data: { confirmation: 'offer' } },
    h('h2', {}, c('offerTitle')), h('p', {}, c('offer', { address })), form({ fields: [code], submit: 'confirmation.confirm', small: true, run }));
  return card;
}

/** Shows the card that applies, if any, above `page`, for as long as that is in the document. */
export function showConfirmation(app: App, page: HTMLElement): void {
  let card: HTMLElement | null = null;
  let shown = '';
  let delayMs = confirmationPollMs;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const load = async (): Promise<void> => {
    const own = await readUnconfirmed(app);
    const address = own ? '' : await serviceOf(app).findWaiting();
    const wanted = own?.code ?? address;
    if (!page.isConnected || (wanted === shown && card?.isConnected)) return;
    shown = wanted;
    card?.remove();
    card = own ? waitingCard(own) : address ? offerCard(app, address) : null;
    if (card) page.before(card);
  };
  const listeners = new AbortController();
  const poll = async (): Promise<void> => {
    if (!page.isConnected) return listeners.abort();
    if (!document.hidden) await load().catch(() => undefined); // the page works without the KMS
    delayMs = card?.dataset['confirmation'] === 'waiting' ? confirmationPollMs : Math.min(1.1 * delayMs, maxOfferPollMs);
    clearTimeout(timer);
    timer = setTimeout(() => void poll(), delayMs);
  };
  const restartPolling = (): void => {
    delayMs = confirmationPollMs;
    void poll();
  };
  for (const type of ['focus', 'visibilitychange']) addEventListener(type, restartPolling, { signal: listeners.signal });
  restartPolling();
}
