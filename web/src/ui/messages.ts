// Loads the messages page on first use, so that it adds nothing to the first load.

import type { App } from '../app';
import { h } from './dom';
import { problemBox } from './parts';
import type { View } from './view';

export function messagesView(app: App): View {
  const element = h('div');
  let page: View | null = null;
  let closed = false;
  import('../messaging/ui/page').then(({ messagesPage }) => {
    if (closed) return;
    page = messagesPage(app);
    element.replaceChildren(page.element);
    page.update(app.state);
  }, () => {
    const problem = problemBox(() => location.reload()); // an upgrade may have replaced the file
    problem.show('network');
    element.replaceChildren(h('main', { class: 'account-body' }, problem.element));
  });
  return {
    element,
    update: (state) => page?.update(state),
    close() {
      closed = true;
      page?.close?.();
    },
  };
}
