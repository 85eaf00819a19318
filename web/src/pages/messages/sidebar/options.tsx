// The sidebar's menu: push notifications on this device, and the export.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { mayExport } from '../../../lib/account/restriction';
import { FormDialog } from '../../../ui/components/dialog';
import { MenuButton } from '../../../ui/components/menu';
import type { MenuEntry } from '../../../ui/components/menu';
import { m } from '../../../ui/text/messaging';
import { runAction, useMessaging } from '../context';
import type { Messaging } from '../context';
import { showDialog } from '../dialogs';
import { saveFile } from '../saving';
import { disablePush, enablePush, isSubscribed, needsInstallForPush, supportsPush } from '../pushsetup';

export function OptionsMenu(): VNode | null {
  const messaging = useMessaging();
  const exportEntry: MenuEntry = { label: m('export'), action: 'export', glyph: 'download', run: () => showDialog(messaging, <ExportDialog />) };
  const offersPush = supportsPush() || needsInstallForPush();
  const listEntries = (): MenuEntry[] => [
    ...offersPush ? [createPushEntry(messaging)] : [],
    ...mayExport() ? [exportEntry] : [],
  ];
  return offersPush || mayExport() ? <MenuButton label={m('options')} action="options" entries={listEntries} /> : null;
}

function createPushEntry(messaging: Messaging): MenuEntry {
  const { app, client, changes } = messaging;
  const on = isSubscribed(client);
  const togglePush = async (): Promise<void> => {
    if (needsInstallForPush()) return app.notice(m('pushInstall'), 'warn');
    await (on ? disablePush(client) : enablePush(client));
    app.notice(m(on ? 'pushDisabled' : 'pushEnabled'));
  };
  return {
    label: m(on ? 'pushDisable' : 'pushEnable'), action: on ? 'push-off' : 'push-on', glyph: on ? 'soundOff' : 'sound',
    run: () => void runAction(messaging, togglePush()).then(changes.notify),
  };
}

/** Closing the dialog cancels the export. */
function ExportDialog(): VNode {
  const { app, client } = useMessaging();
  const [status, setStatus] = useState('');
  const [closed] = useState(() => new AbortController());
  useLayoutEffect(() => () => closed.abort(), [closed]);
  const saveArchive = async (): Promise<void> => {
    let complete = true;
    const archive = client.export(({ done, total, gaps }) => {
      complete = gaps === 0;
      setStatus(m('exportProgress', { done, total }));
    });
    const name = `sotto-messages-${new Date().toJSON().slice(0, 10)}.zip`;
    await saveFile({ name, size: Number.MAX_SAFE_INTEGER }, archive, closed.signal).finally(() => setStatus(''));
    if (complete) app.notice(m('exportDone'));
    else app.notice(m('exportGaps'), 'warn');
  };
  return (
    <FormDialog name="export" title={m('export')} submitLabel={m('exportStart')} submit={{ action: 'confirm' }} onSubmit={saveArchive}>
      <p>{m('exportText')}</p>
      <p class="help" role="status">{status}</p>
    </FormDialog>
  );
}
