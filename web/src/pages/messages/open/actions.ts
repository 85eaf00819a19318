import { failureOf } from '../../../lib/api';
import { OpenSpaces } from '../../../lib/messaging/openspaces';
import { describeError } from '../../../ui/text/messaging';
import { s } from '../../../ui/text/spaces';
import type { Messaging } from '../context';

export const connectOpenSpaces = ({ app, client }: Messaging): OpenSpaces => new OpenSpaces(client, app.account.keys);

export function describeJoinFailure(error: unknown): string {
  const { code } = failureOf(error);
  if (code === 'forbidden' || code === 'not_found') return s('join.refused');
  return code === 'conflict' || code === 'too_large' ? s('join.full') : describeError(code);
}
