// Tells the KMS which resources are direct spaces, so that it keeps their members fixed.

import type { Mark } from '../account/kms';
import { Failure } from '../api';
import type { Backend } from './backend';
import { hasCode } from './transport';

export async function markResource({ kms }: Backend, resource: string, mark: Mark): Promise<void> {
  try {
    await kms.markResource(resource, mark);
  } catch (e) {
    throw mark === 'direct' && hasCode(e, 'conflict') ? new Failure('foreign_member', 'a third account could be given access to this direct space') : e;
  }
}
