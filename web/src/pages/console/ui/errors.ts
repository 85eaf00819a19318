import { Failure, selectTextCode } from '../../../lib/api';
import { ConflictError } from '../../../ui/components/conflict';
import type { ErrorDescription } from '../../../ui/components/feedback';
import { common } from '../../../ui/text/common';
import { consoleText } from '../../../ui/text/console';
import { errorText } from '../../../ui/i18n';
import { t } from '../../../ui/text/account';
import { ApiError } from '../api/client';

const shell = consoleText('shell');

const codesByStatus: Readonly<Record<number, string>> = {
  400: 'bad_request', 401: 'unauthorized', 403: 'forbidden', 404: 'not_found', 409: 'conflict', 412: 'conflict', 422: 'bad_request', 429: 'busy',
};

/** The errors of signing in and of second factors, which have the client's text. */
const accountCode = /^(code|device(?!_restricted)|enroll|factor|flow|passkey|password|reauthentication|second_factor|sign_in|sso)_|^last_factor$/;

/** Returns a translated summary of an error, and the server's explanation, which is in English. A plain Error is shown as it is, so a form can throw a translated message. */
export function describeError(error: unknown): ErrorDescription {
  if (error instanceof ConflictError) return error.describe();
  if (!(error instanceof Failure)) return { summary: error instanceof Error ? error.message : String(error), detail: '' };
  const specific = selectTextCode(error, (cause) => shell.has(`error.${cause}`));
  const code = error.cause && shell.has(`error.${specific}`) ? specific
    : (error instanceof ApiError && error.code !== 'device_restricted' && codesByStatus[error.status]) || error.code.replace('precondition_failed', 'conflict');
  const accountText = accountCode.test(code) && t.has(`error.${code}`) ? errorText(code) : undefined;
  const summary = accountText?.message ?? (shell.has(`error.${code}`) ? shell : common).value('error', code);
  const lines = code === 'network' ? [] : [error.message, error instanceof ApiError ? error.hint : ''];
  return { summary: summary === code ? common('error.other') : summary, hint: accountText?.hint, detail: lines.filter(Boolean).join('\n'), detailLanguage: 'en' };
}
