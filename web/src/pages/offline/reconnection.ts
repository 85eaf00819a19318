import type { MessagingClient } from '../../lib/messaging/client';
import type { Shell } from '../messages/shell';

/** The schedule is not cached, so a page that opened offline has none. */
export function refreshScheduleOnConnect(app: Shell, client: MessagingClient): void {
  let wasConnected = client.connected;
  client.on('change', () => {
    if (client.connected && !wasConnected && app.navigation.view === 'home') app.meetings.refresh();
    wasConnected = client.connected;
  });
}
