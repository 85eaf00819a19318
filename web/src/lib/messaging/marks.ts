// Tells the KMS which resources are direct spaces, so that it keeps their members fixed.

import type { Mark } from '../account/kms';
import { Failure } from '../api';
import type { Backend } from './backend';
import { hasCode } from './transport';

/** Resolves to false if the KMS is of a release without marks. */
export async function markResource({ kms }: Backend, resource: string, mark: Mark): Promise<boolean> {
  try {
    await kms.markResource(resource, mark);
    return true;
  } catch (e) {
    if (hasCode(e, 'bad_request')) return false;
    throw mark === 'direct' && hasCode(e, 'conflict') ? new Failure('foreign_member', 'a third account could be given access to this direct space') : e;
  }
}
