// Reads and changes the settings that the console stores.

import type { Admin } from '../api/schema';
import { resumeSession } from '../session';
import { adminPermissions, api } from '../ui';

export type Setting = Admin['Setting'];
export type SettingList = Admin['SettingList'];
export type Values = Readonly<Record<string, unknown>>;

export const settingsAccess = adminPermissions({ read: 'config:read', write: 'config:write' });

const pollMs = 500;
const patienceMs = 3 * 60_000;

export function loadSettings(): Promise<SettingList> {
  return api.get('/admin/v1/settings');
}

/** Reports whether one of the keys is true or not empty. */
export function isOn({ settings }: SettingList, ...keys: string[]): boolean {
  return settings.some(({ key, value }) => keys.includes(key) && (Array.isArray(value) ? value.length > 0 : Boolean(value)));
}

/** Stores values, unless a version is given and out of date, and waits for the nodes. Returns whether they have all applied them. */
export async function changeSettings(before: SettingList, values: Values, restart: boolean, version = ''): Promise<boolean> {
  await api.patch('/admin/v1/settings', { body: { values, restart }, version });
  for (const deadline = Date.now() + patienceMs; Date.now() < deadline;) {
    await new Promise((resolve) => setTimeout(resolve, pollMs));
    const { nodes } = await loadSettings().catch(() => ({ nodes: [] })); // a node that restarts does not answer
    if (nodes.length < before.nodes.length || nodes.some(({ state }) => state === 'applying')) continue;
    resumeSession(); // the navigation depends on the features that are on
    return nodes.every(({ state }) => state === 'applied');
  }
  return false;
}
