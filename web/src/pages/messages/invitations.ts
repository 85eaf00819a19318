import type { MessagingClient } from '../../lib/messaging/client';
import type { Shell } from './shell';

/** Reloads the meeting invitations when they change, and when that event may have been lost. */
export function followInvitations(app: Shell, client: MessagingClient): void {
  const refreshList = (): void => void app.meetings.invitations?.refresh();
  client.eventListeners.add(({ type }) => { if (type === 'invitations' || type === 'resync') refreshList(); });
  let wasConnected = client.connected;
  client.on('change', () => {
    if (client.connected && !wasConnected) refreshList();
    wasConnected = client.connected;
  });
}
