// Appoints the first officer, turns features on and approves their services.

import { failureOf } from '../../../lib/api';
import { consoleText } from '../../../ui/text/console';
import { runCommand } from '../keys/commands';
import type { KmsState } from '../keys/commands';
import { account, resumeSession } from '../session';
import { changeSettings, isOn, loadSettings } from '../settings/store';

const t = consoleText('appliance/setup');

export const quickFeatures = [
  { name: 'recording', feature: 'recording', setting: 'recording.enabled', type: 'recorder' },
  { name: 'search', feature: 'content', setting: 'messaging.content_services', type: 'index' },
] as const;

export type QuickFeature = (typeof quickFeatures)[number];

const pollMs = 500;
const startTimeoutMs = 90_000;

export function generateCredential(): string {
  return `ko_${Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => (byte % 32).toString(32)).join('')}`;
}

/** Waits until a service that has just started publishes its keys. */
async function awaitKeys({ name, type }: QuickFeature): Promise<string[]> {
  for (const deadline = Date.now() + startTimeoutMs; Date.now() < deadline;) {
    const state = await runCommand(account, 'get-state', {}).catch(() => null); // the KMS restarts with the appliance
    const keys = (state?.candidates ?? []).filter((candidate) => candidate.type === type).map(({ key }) => key);
    if (keys.length > 0) return keys;
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
  throw new Error(t('notStarted', { feature: t(`feature.${name}`) }));
}

async function appointOfficer(code: string, credential: string, services: string[]): Promise<void> {
  await runCommand(account, 'appoint-first-officer', { code: code.normalize('NFKC'), credential, services }).catch((error: unknown) => {
    throw failureOf(error).code === 'wrong_code' ? new Error(t('wrongCode')) : error;
  });
}

let hasStarted = false;

/** Returns the features that were chosen before this page was loaded, and are not yet approved. */
export function listInterrupted({ chosenServices }: KmsState): QuickFeature[] {
  return hasStarted ? [] : quickFeatures.filter(({ type }) => chosenServices?.includes(type));
}

/**
 * Can be repeated after a failure or a reload. It needs no code once the officer exists, and no credential for
 * interrupted features. The code and the credential travel only in the KMS's secure channel.
 */
export async function enableFeatures(features: readonly QuickFeature[], credential = '', code?: string): Promise<void> {
  if (features.length === 0) throw new Error(t('chooseFeature'));
  hasStarted = true;
  if (code !== undefined) await appointOfficer(code, credential, features.map(({ type }) => type));
  const settings = await loadSettings();
  const changes = features.filter(({ setting }) => !isOn(settings, setting)).map(({ setting }) => [setting, true] as const);
  if (changes.length > 0) await changeSettings(settings, Object.fromEntries(changes), false);
  for (const feature of features) await runCommand(account, 'enable-service', { type: feature.type, keys: await awaitKeys(feature) }, credential);
  if (changes.length === 0) resumeSession(); // the page may have loaded before the features were on
}
