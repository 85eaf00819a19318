// Who is signed in, in the corner of every page outside a meeting.

import type { App } from '../meeting/app';
import { raw, t } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { avatar } from '../../ui/parts';
import type { AccountState } from '../../lib/account/agent';

export function corner(app: App): HTMLElement {
  const { store } = app.account;
  const element = h('span', { class: 'corner' });
  const draw = ({ service, user }: AccountState) => {
    if (user) {
      const mine = link(app, '/account', 'corner-who', avatar(user.name), h('span', {}, raw(user.name)));
      mine.title = t('account.of', { name: user.name });
      element.replaceChildren(mine);
    } else if (service !== 'there' || app.state.screen === 'account') element.replaceChildren();
    else element.replaceChildren(link(app, signInPath(), 'button small', t('account.signIn')));
  };
  draw(store.get());
  const stop = store.subscribe((s) => {
    if (element.isConnected) draw(s);
    else stop();
  });
  return element;
}

/** Back to the meeting from whose door one went to sign in. */
function signInPath(): string {
  return location.pathname.startsWith('/m/') ? `/sign-in?to=${encodeURIComponent(location.pathname)}` : '/sign-in';
}

/** A link that a click follows without loading the page again. */
export function link(app: App, path: string, name: string, ...children: Parameters<typeof h>[2][]): HTMLAnchorElement {
  const follow = (e: MouseEvent) => {
    if (e.ctrlKey || e.metaKey || e.shiftKey) return;
    e.preventDefault();
    app.visit(path);
  };
  return h('a', { class: name, href: path, on: { click: follow } }, ...children);
}
