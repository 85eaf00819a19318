// Loads the state of the XMPP gateway and the settings of a contact.

import { useLayoutEffect } from 'preact/hooks';
import { formatUserAddress } from '../../../lib/messaging/xmpp';
import type { Messaging } from '../../../lib/schema';
import { reloadQueries, useQuery } from '../../../ui/components/query';
import { runAction, useMessaging, useSelector } from '../context';

const pollMs = 15_000;

type Settings = Messaging['XMPPContact'];

/** Adds the user's own address, which the appliance does not know. */
export function useGateway(): (Messaging['XMPPGateway'] & { address: string }) | undefined {
  const { transport } = useMessaging().client.services;
  const email = useSelector((client) => client.directory.get(client.account)?.email);
  const gateway = useQuery(() => transport.attempt<Messaging['XMPPGateway']>('GET', '/xmpp'), [], pollMs).data;
  return gateway && { ...gateway, address: email && gateway.domain ? formatUserAddress(email, gateway.domain, gateway.mailDomain ?? '') : '' };
}

export function useContact(account: string): [Settings | undefined, (change: Partial<Settings>) => Promise<void>] {
  const messaging = useMessaging();
  const { services: { transport }, eventListeners } = messaging.client;
  const path = `/xmpp/contacts/${encodeURIComponent(account)}`;
  useLayoutEffect(() => {
    const handleEvent = ({ type }: { type: string }): void => { if (type === 'xmpp') reloadQueries(); };
    eventListeners.add(handleEvent);
    return () => void eventListeners.delete(handleEvent);
  }, [eventListeners]);
  return [
    useQuery(() => transport.attempt<Settings>('GET', path), [path], pollMs).data,
    ({ blocked = false, shared = false }) => runAction(messaging, transport.call('PUT', path, { blocked, shared })).then(reloadQueries),
  ];
}
