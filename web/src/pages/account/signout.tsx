// Signing out erases the outbox of messaging, so the user confirms it while messages are unsent.

import type { VNode } from 'preact';
import type { Account } from '../../lib/account/account';
import type { OutboxStore } from '../../lib/messaging/outboxstore';
import { Button } from '../../ui/components/button';
import { Dialog, openDialog, useCloseDialog } from '../../ui/components/dialog';
import { t } from '../../ui/text/account';

function UnsentDialog({ count, onDiscard }: { count: number; onDiscard: () => void }): VNode {
  const close = useCloseDialog();
  const discardMessages = (): void => {
    onDiscard();
    close();
  };
  return (
    <Dialog name="unsent" title={t('account.unsent.title')} initialFocus={['[data-action="cancel"]']}>
      <div class="stack">
        <p>{t(count === 1 ? 'account.unsent.one' : 'account.unsent.many', { count })}</p>
        <div class="row end">
          <Button action="cancel" onClick={close}>{t('account.unsent.stay')}</Button>
          <Button variant="danger" action="confirm" onClick={discardMessages}>{t('account.unsent.discard')}</Button>
        </div>
      </div>
    </Dialog>
  );
}

/** Resolves to whether to sign out. It asks only if this browser has unsent messages. */
export async function confirmSignOut(account: Account): Promise<boolean> {
  const { length: count } = await account.remote<OutboxStore, 'list'>('outbox').list().catch(() => []); // a damaged outbox must not prevent a sign-out
  if (count === 0) return true;
  return new Promise((resolve) => openDialog(<UnsentDialog count={count} onDiscard={() => resolve(true)} />, () => resolve(false)));
}
