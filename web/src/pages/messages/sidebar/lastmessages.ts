// The last message or reply of each space that the list of conversations has shown.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import type * as wire from '../../../lib/messaging/wire';

/** How far to look back for a message behind notices of members who joined or left. */
const lookBack = 5;

interface Entry {
  readonly generation: number;
  message?: Message;
  /** Where the message has been requested. */
  source?: 'cache' | 'appliance';
}

const entries = new WeakMap<Space, Entry>();

/** A new generation, as after a restore of the appliance, starts empty. */
function getEntry(space: Space): Entry {
  const [known, { generation }] = [entries.get(space), space.offline];
  if (known?.generation === generation) return known;
  const entry = { generation };
  entries.set(space, entry);
  return entry;
}

function keepLater(entry: Entry, message: Message | undefined): void {
  const { sequence = 0, version = 0 } = entry.message ?? {};
  if (message?.kind === 'text' && (message.sequence - sequence || message.version - version) > 0) entry.message = message;
}

export function noteLastMessage(space: Space, message: Message, isNew: boolean): void {
  const entry = getEntry(space);
  if (isNew || entry.message || message.sequence > space.info.sequence - lookBack) keepLater(entry, message);
}

export function findLastMessage(space: Space): Message | undefined {
  const { message } = getEntry(space);
  return message && message.sequence > space.info.expired ? message : undefined;
}

async function fetchLastMessage({ services }: MessagingClient, space: Space): Promise<Message | undefined> {
  const after = Math.max(0, space.info.sequence - lookBack);
  const { messages } = await services.transport.call<wire.Messages>('GET', `/spaces/${space.id}/history?after=${after}`);
  return (await space.decryptMessages(messages.filter(({ kind }) => kind === 'text').slice(-1)))[0];
}

/** Asks the offline cache until the appliance has confirmed the space, and then the appliance once. Events do the rest. */
export async function loadLastMessage(client: MessagingClient, space: Space): Promise<void> {
  const entry = getEntry(space);
  const source = space.offline.isRestored ? 'cache' : 'appliance';
  if (entry.source === source) return;
  entry.source = source;
  const shown = entry.message;
  try {
    const message = source === 'cache'
      ? (await client.services.backend.cache?.readHistory(space.id))?.messages.findLast(({ kind }) => kind === 'text')
      : await fetchLastMessage(client, space);
    if (entry.source !== source) return;
    if (entry.message === shown) entry.message = message; // a restored appliance may have lost the cached one
    else keepLater(entry, message);
    client.services.changed();
  } catch {
    entry.source = undefined; // the row asks again after a reconnection
  }
}
