// A whiteboard of a space, over the messaging API and under the space's keys.

import type { MessagingClient } from '../messaging/client';
import type { Message } from '../messaging/message';
import type { Space } from '../messaging/space';
import { hasCode } from '../messaging/transport';
import type * as wire from '../messaging/wire';
import type { Channel, Incoming } from './channel';

export function openSpaceChannel(client: MessagingClient, space: Space, card: Pick<Message, 'id' | 'sequence'>): Channel {
  const { transport, backend: { keyring } } = client.services;
  const path = `/spaces/${space.id}/whiteboards/${card.sequence}`;
  const context = { purpose: 'whiteboard', resource: space.resource, message: card.id } as const;
  const wrapEntry = ({ id, element, sender = '', content }: wire.WhiteboardEntry): Incoming => ({ id, element, sender, open: () => keyring.open({ ...context, sender }, content) });
  return {
    pollIntervalMs: 20_000,
    async read({ position }) {
      const page = await transport.attempt<wire.WhiteboardPage>('GET', `${path}?after=${position}`);
      return { ...page, log: '', entries: page.entries.map(wrapEntry) };
    },
    async write(outgoing, transient) {
      const { uri: key, epoch } = await space.writer.fetchSendingKey();
      const entries = await Promise.all(outgoing.map(async (entry) => ({ ...entry, content: await keyring.seal({ ...context, key, sender: client.account }, entry.content) })));
      await transport.attempt('POST', path, { epoch, entries, transient }).catch((e: unknown) => {
        if (hasCode(e, 'stale_epoch')) space.writer.forgetKey();
        throw e;
      });
    },
    subscribe(listener) {
      const handleEvent = (e: wire.Event): void => {
        if (e.type === 'whiteboard' && e.space === space.id && e.sequence === card.sequence) {
          if (e.whiteboard?.entries?.length) listener.receiveEntries(e.whiteboard.entries.map(wrapEntry), e.whiteboard.transient ?? false);
          else listener.refresh(); // only a read returns the data of images
        }
        if (e.type === 'resync' || (e.type === 'message' && e.space === space.id && e.message.sequence === card.sequence)) listener.refresh();
      };
      let wasConnected = client.connected;
      const unsubscribe = client.on('change', () => {
        if (client.connected !== wasConnected) listener.refresh();
        wasConnected = client.connected;
      });
      client.eventListeners.add(handleEvent);
      return () => {
        unsubscribe();
        client.eventListeners.delete(handleEvent);
      };
    },
  };
}
