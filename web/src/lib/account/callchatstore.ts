// The chats of calls that are yet to be posted, in the account worker. A locked page can add one,
// which is then encrypted under the key of the application lock, but cannot read any.

import type { Lock } from '../messaging/outboxstore';
import type { AppLock } from './applock';
import type { PendingChat, Vault } from './vaultrecords';

export function openCallChatStore(vault: Vault, appLock: AppLock, lock: Lock) {
  async function read(): Promise<{ device: string | undefined; chats: readonly PendingChat[] }> {
    const [device, stored] = [(await vault.get('session'))?.grant.device.id, await vault.get('callChats')];
    return { device, chats: stored && stored.device === device ? stored.chats : [] };
  }
  const modify = (change: (chats: readonly PendingChat[]) => PendingChat[]): Promise<void> => lock(async () => {
    const { device, chats: stored } = await read();
    const chats = change(stored);
    await (device && chats.length > 0 ? vault.put('callChats', { device, chats }) : vault.delete('callChats'));
  });
  return {
    add: (chat: PendingChat) => modify((chats) => [...chats, chat]),
    remove: (id: string) => modify((chats) => chats.filter((chat) => chat.id !== id)),
    async list(): Promise<readonly PendingChat[]> {
      await appLock.waitUntilOpen();
      return (await lock(read)).chats;
    },
  };
}

export type CallChatStore = ReturnType<typeof openCallChatStore>;
