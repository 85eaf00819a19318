import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { api, confirmAction } from '../ui';

const shared = consoleText('accounts/shared');
const t = consoleText('accounts/groups');

export function confirmRemoval(group: Identity['Named'], user: Identity['Named']): void {
  confirmAction({
    title: t('removeTitle', { name: user.name, group: group.name }), message: t('removeMessage'), label: shared('removeMember'),
    run: () => api.delete('/v1/groups/{group}/members/{user}', { path: { group: group.id, user: user.id } }),
  });
}
