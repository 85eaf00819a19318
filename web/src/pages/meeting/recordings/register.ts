// Makes the file key of a new recording, and stores it before the recording starts.

import type { Account } from '../../../lib/account/account';
import type { Bytes } from '../../../lib/account/bytes';
import { Failure, findScheduled, post } from '../../../lib/api';
import { retry } from '../../../lib/messaging/transport';
import { libraryPath } from './api';
import { cleanTitle } from '../schedule/accountschedule';
import { plans } from '../../../lib/settings';
import { createFileKey, sealDetails } from '../../../lib/recordings/details';

async function findTitle(room: string): Promise<string> {
  return plans().find((plan) => plan.room === room)?.title ?? (await findScheduled(room).catch(() => []))[0]?.title ?? '';
}

/**
 * Returns the ID of a new catalog entry, and its file key. The KMS resource is always a new one, so
 * the appliance has no say in who can read it. An entry that no recording uses expires.
 */
export async function registerRecording(account: Pick<Account, 'state' | 'keys'>, room: string, title?: string): Promise<{ id: string; fileKey: Bytes }> {
  const owner = account.state.user?.id;
  if (!owner) throw new Failure('unauthorized');
  const [resource, name] = await Promise.all([retry(() => account.keys.createResource({ moderated: true, count: 1 })), title ?? findTitle(room)]);
  const [id, fileKey] = [resource.uri.slice(resource.uri.lastIndexOf('/') + 1), createFileKey()];
  const key = await retry(() => account.keys.key(resource.currentKeyUri ?? ''));
  const details = await sealDetails(key, { id, owner }, { title: cleanTitle(name), created: Date.now(), fileKey });
  await retry(() => post(`${libraryPath}/${id}/create`, { room, details }));
  return { id, fileKey };
}
