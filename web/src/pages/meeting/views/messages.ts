// Loads the messages page on first use, so that it adds nothing to the first load.

import type { App } from '../app';
import { h } from '../../../ui/dom';
import { problemBox } from '../../../ui/parts';
import type { View } from '../../../ui/view';

export function messagesView(app: App): View {
  const element = h('div');
  let page: View | null = null;
  let closed = false;
  import('../../messages/page').then(({ messagesPage }) => {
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
