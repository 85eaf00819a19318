// The words for a refusal of the appliance or the KMS.

import { failureOf } from '../../lib/api';
import type { MessagingClient } from '../../lib/messaging/client';
import type { ErrorDescription } from '../../ui/components/feedback';
import type { Text } from '../../ui/i18n';
import { describeError, findErrorCode, m } from '../../ui/text/messaging';
import { TranslatedError } from '../../ui/translatederror';
import { nameOf } from './people/names';

/** For these codes, only the server's text names the rule. */
const generalCodes = new Set(['bad_request', 'forbidden']);

const splitSubject = (subject = ''): string[] => subject.split(',').filter(Boolean);

/** Returns the text of a cause that concerns accounts or organizations, if it is one. `reason` is the cause, with underscores. */
export function describeCause(client: MessagingClient, reason = '', subject = ''): Text | undefined {
  const key = `refused_${reason}`;
  const [first, second = ''] = splitSubject(subject).map((name) => (name.includes('@') ? nameOf(client, name) : name));
  return first && m.has(key) ? m(key, { first, second }) : undefined;
}

export function describeFailure(client: MessagingClient, error: unknown): ErrorDescription {
  if (error instanceof TranslatedError) return { summary: error.message, detail: '' };
  const { cause, subject, message } = failureOf(error);
  const named = describeCause(client, cause?.replaceAll('-', '_'), subject);
  if (named) return { summary: named, detail: '' };
  const code = findErrorCode(error);
  return { summary: describeError(code), detail: generalCodes.has(code) && message !== code ? message : '', detailLanguage: 'en' };
}

/** Loads the names that `describeFailure` needs. Without them, it shows placeholders. */
export async function loadNames(client: MessagingClient, error: unknown): Promise<void> {
  const unknown = splitSubject(failureOf(error).subject).filter((name) => name.includes('@') && !client.directory.isCached(name));
  if (unknown.length > 0) await client.directory.lookUp(...unknown).catch(() => undefined);
}
