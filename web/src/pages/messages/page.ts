// The entry point of the lazily loaded messages page: it waits for the sign-in and the client.

import './messaging.css';
import './search.css';
import { confirmationPollMs, readUnconfirmed, WaitingCard } from '../account/confirmation';
import type { Unconfirmed } from '../../lib/account/confirmationservice';
import { createElement, render } from 'preact';
import { corner } from '../account/corner';
import { failureOf } from '../../lib/api';
import type { App } from '../meeting/app';
import { describeError, m } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import { pageHead, problemBox } from '../../ui/parts';
import type { View } from '../../ui/view';
import { isTransient } from '../../lib/messaging/transport';
import type { Part } from './context';
import { removeStaleCopies } from './saving';
import { connectClient } from './session';
import { workspace } from './workspace';

const reconnectMs = 3000;

export function messagesPage(app: App): View {
  const element = h('div', { class: 'msg-page' });
  let shown: Part | null = null;
  /** The sign-in that the page shows or is connecting. */
  let device = '';
  let timer: ReturnType<typeof setTimeout> | undefined;

  void removeStaleCopies();

  const showStatus = (content: HTMLElement): void => element.replaceChildren(pageHead(app, corner(app)), h('main', { class: 'account-body' }, content));

  /** Connects once the sign-in needs no confirmation. `waiting` is the one that is shown. */
  async function awaitConfirmation(waiting: Unconfirmed | null = null): Promise<void> {
    const checking = device;
    const own = await readUnconfirmed(app).catch(() => waiting);
    if (device !== checking) return;
    if (!own) return connect();
    if (!waiting) {
      const card = h('div');
      render(createElement(WaitingCard, { unconfirmed: own }), card);
      showStatus(card);
    }
    timer = setTimeout(() => void awaitConfirmation(own), confirmationPollMs);
  }

  function connect(): void {
    clearTimeout(timer);
    const connecting = device;
    connectClient(app).then((client) => {
      if (device !== connecting || shown) return;
      shown = workspace(app, client);
      element.replaceChildren(shown.element);
      shown.update();
    }, (e: unknown) => {
      if (device !== connecting) return;
      const problem = problemBox(connect);
      problem.say(describeError(failureOf(e).code));
      showStatus(problem.element);
      clearTimeout(timer);
      if (isTransient(e)) timer = setTimeout(connect, reconnectMs);
    });
  }

  function disconnect(): void {
    clearTimeout(timer);
    shown?.close?.();
    shown = null;
    device = '';
  }

  function followAccount(): void {
    const { service, user, changed, device: now } = app.account.state;
    if (app.state.screen !== 'messages') return;
    if (changed || (!user && service !== 'unknown')) {
      history.replaceState(null, '', `/sign-in?to=${encodeURIComponent(location.pathname)}`);
      return void app.open();
    }
    if (now === device) return;
    disconnect();
    device = now;
    if (user) void awaitConfirmation();
  }

  showStatus(h('p', { class: 'help', role: 'status' }, m('loading')));
  const unsubscribe = app.account.store.subscribe(followAccount);
  return {
    element,
    update() {
      followAccount();
      shown?.update();
    },
    close() {
      unsubscribe();
      disconnect();
    },
  };
}
