// The sidebar's menu: push notifications on this device, and the export.

import { m } from '../../ui/text/messaging';
import { h, setText } from '../../ui/dom';
import { menuFor } from '../../ui/menu';
import type { Entry } from '../../ui/menu';
import { iconButton, perform } from './context';
import type { Context } from './context';
import { openFormDialog } from './dialogs';
import { disablePush, enablePush, isSubscribed, supportsPush } from './pushsetup';
import { saveFile } from './saving';

function openExportDialog({ app, client }: Context): void {
  const status = h('p', { class: 'help', role: 'status' });
  const closed = new AbortController();
  const form = openFormDialog({
    name: 'export', title: m('export'), fields: [h('p', {}, m('exportText')), status], submit: m('exportStart'),
    async run() {
      let complete = true;
      const archive = client.export(({ done, total, gaps }) => {
        complete = gaps === 0;
        setText(status, m('exportProgress', { done, total }));
      });
      const name = `sotto-messages-${new Date().toJSON().slice(0, 10)}.zip`;
      await saveFile({ name, size: Number.MAX_SAFE_INTEGER }, archive, closed.signal).finally(() => status.replaceChildren());
      if (complete) app.notice(m('exportDone'));
      else app.notice(m('exportGaps'), 'warn');
    },
  });
  form.closest('dialog')?.addEventListener('close', () => closed.abort());
}

function pushEntry(context: Context): Entry {
  const { app, client } = context;
  const on = isSubscribed(client);
  const toggle = async (): Promise<void> => {
    await (on ? disablePush(client) : enablePush(client));
    app.notice(m(on ? 'pushDisabled' : 'pushEnabled'));
  };
  return { label: m(on ? 'pushDisable' : 'pushEnable'), action: on ? 'push-off' : 'push-on', glyph: on ? 'soundOff' : 'sound', run: () => void perform(context, toggle()).then(context.redraw) };
}

/** Returns the button and its menu. */
export function optionsMenu(context: Context): HTMLElement[] {
  const button = iconButton('more', m('options'), 'options');
  return [button, menuFor(button, m('options'), () => [
    ...supportsPush() ? [pushEntry(context)] : [],
    { label: m('export'), action: 'export', glyph: 'download', run: () => openExportDialog(context) },
  ])];
}
