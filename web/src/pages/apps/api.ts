// The requests of the apps page (docs/develop/bots.md).

import type { Identity } from '../../lib/schema';
import type { Actor } from './actor';

export type App = Identity['App'];

const pageSize = 100;

export async function callIdentity<T = void>(actor: Actor, method: string, path: string, body?: object): Promise<T> {
  return await actor.callIdentity(method, `/v1${path}`, body) as T;
}

/** Reads all pages, and sorts them by name. */
export async function listApps(actor: Actor, view: 'catalog' | 'owned'): Promise<App[]> {
  const all: App[] = [];
  for (;;) {
    const { apps } = await callIdentity<Identity['Apps']>(actor, 'GET', `/apps?view=${view}&limit=${pageSize}&after=${all.at(-1)?.id ?? ''}`);
    all.push(...apps);
    if (apps.length < pageSize) return all.sort((a, b) => a.name.localeCompare(b.name));
  }
}

/** Also finds an integration that is not in the catalog. */
export async function findIntegration(actor: Actor, id: string): Promise<Identity['Integration'] | undefined> {
  for (let after = ''; ;) {
    const { integrations } = await callIdentity<Identity['Integrations']>(actor, 'GET', `/integrations?limit=${pageSize}&after=${after}`);
    const found = integrations.find((integration) => integration.id === id);
    if (found || integrations.length < pageSize) return found;
    after = integrations.at(-1)?.id ?? '';
  }
}
