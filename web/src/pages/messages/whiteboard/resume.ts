import type { MessagingClient } from '../../../lib/messaging/client';
import { openRecords } from '../../offline/records';
import type { Shell } from '../shell';

/** Loads the whiteboard's code once the spaces are listed, if an earlier page has left unsent changes. */
export function resumeWhiteboards(app: Shell, client: MessagingClient): void {
  const records = openRecords(app.account);
  const sendChanges = async (): Promise<void> => {
    const names = await records.listNames('board/');
    if (names.length > 0) await (await import('./leases')).sendStoredChanges(client, records, names);
  };
  const handleChange = (): void => {
    if (!client.isListed) return;
    unsubscribe();
    sendChanges().catch(() => undefined); // opening the whiteboard also sends them
  };
  const unsubscribe = client.on('change', handleChange);
  handleChange();
}
