// A user's password code: issuing one, and warning of the changes that end it.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { Notice, api, confirmAction, formatDateTime, showSecret, showToast, useQuery } from '../ui';
import { MailCodeForm } from './mailcode';
import { isAdministrator, readShareOrigin } from './names';
import { canGrant } from './roles';

const t = consoleText('accounts/users');

type User = Identity['User'];

/** Reports whether the user has an unused code, from an import or a reset. */
export async function hasPasswordCode({ email }: User): Promise<boolean> {
  const { grants } = await api.get('/v1/grants', { query: { all: true, kind: 'reset-code', subject: email } });
  return grants.some(({ subject }) => subject === email);
}

async function createCode({ id, email, roles }: User): Promise<void> {
  const url = `${await readShareOrigin()}/reset-password`;
  const { code, expires } = await api.post('/v1/users/{user}/reset', { path: { user: id } });
  showSecret(t('resetCode'), code, t('resetHelp', { url, expires: formatDateTime(expires) }), <MailCodeForm email={email} roles={roles} />);
}

export function resetPassword(user: User): void {
  confirmAction({ title: t('resetTitle', { name: user.name }), message: t('resetMessage'), label: t('createCode'), danger: false, run: () => createCode(user) });
}

/** Says that a change of roles has ended the code of `user`, who has the new roles. */
export function offerNewCode(user: User): void {
  const { name, roles } = user;
  if (!isAdministrator() || !roles.every(canGrant)) return showToast(t('codeEndedAsk', { name }), 'danger');
  confirmAction({ name: 'new-code', title: t('codeEndedTitle', { name }), message: t('codeEndedMessage'), label: t('createCode'), danger: false, run: () => createCode(user) });
}

/** For the dialog of a change that ends the user's code. */
export function PasswordCodeNotice({ user }: { user: User }): VNode | null {
  const { data: hasCode } = useQuery(() => hasPasswordCode(user), [user.email]);
  return hasCode ? <Notice tone="warning">{t('codeEnds', { name: user.name })}</Notice> : null;
}
