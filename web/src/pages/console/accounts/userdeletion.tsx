// Deleting an account: what it owns, what stops with it, and the way to the transfer.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { HoldNotice } from '../messaging/holdnotice';
import { Checkbox, ErrorNotice, FormDialog, Loading, Notice, api, common, formatNumber, navigate, showToast, useQuery } from '../ui';
import { EndingGrants } from './endinggrants';

const bots = consoleText('messaging/bots');
const transfer = consoleText('accounts/transfer');
const t = consoleText('accounts/users');

const botsPerPage = 100;

async function countBots(owner: string): Promise<number> {
  let count = 0;
  for (let after = '', more = true; more;) {
    const page = (await api.get('/v1/bots', { query: { after, limit: botsPerPage } })).bots;
    count += page.filter((bot) => bot.owner === owner).length;
    [after, more] = [page.at(-1)?.id ?? '', page.length === botsPerPage];
  }
  return count;
}

/** Returns the parts of a transfer of which the account has something. */
async function countOwned(account: string): Promise<(readonly [part: 'meetings' | 'recordings' | 'bots', count: number])[]> {
  const [{ meetings, rooms, recordings }, botCount] = await Promise.all([api.get('/admin/v1/accounts/{account}/owned', { path: { account } }), countBots(account)]);
  return ([['meetings', meetings + rooms], ['recordings', recordings], ['bots', botCount]] as const).filter(([, count]) => count > 0);
}

export function DeletionDialog({ user: { id, name } }: { user: Identity['User'] }): VNode {
  const isBot = id.startsWith('b_');
  const { data: owned, error } = useQuery(async () => (isBot ? [] : countOwned(id)), [id]);
  const [wantsTransfer, setWantsTransfer] = useState(true);
  const ownsSomething = Boolean(owned?.length);
  const deleteUser = async (): Promise<void> => {
    await api.delete('/v1/users/{user}', { path: { user: id } });
    showToast(t('deleted'));
    navigate('users', ...ownsSomething && wantsTransfer ? ['transfer', id] : []);
  };
  return (
    <FormDialog title={t('deleteTitle', { name })} submitLabel={common('delete')} danger onSubmit={deleteUser}>
      <p>{isBot ? bots('deleteMessage.bots') : t('deleteMessage')}</p>
      <HoldNotice id={id} />
      {!owned && (error ? <ErrorNotice error={error} /> : <Loading />)}
      {ownsSomething && (
        <>
          <Notice tone="warning" title={t('owns', { name })}>
            <ul class="consequences">{owned?.map(([part, count]) => <li key={part}>{transfer(part)}: {formatNumber(count)}</li>)}</ul>
            <p>{t('ownsHelp')}</p>
          </Notice>
          <Checkbox name="transfer" label={t('thenTransfer')} value={wantsTransfer} onChange={setWantsTransfer} />
        </>
      )}
      <EndingGrants account={id} />
    </FormDialog>
  );
}
