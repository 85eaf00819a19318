import type { VNode } from 'preact';
import { failureOf } from '../../../lib/api';
import { FormDialog } from '../../../ui/components/dialog';
import { t } from '../../../ui/i18n';
import { resetLinksText } from '../../../ui/text/resetlinks';
import { TranslatedError } from '../../../ui/translatederror';
import type { App } from '../../app';

export function ResetLinksDialog({ app, room }: { app: App; room: string }): VNode {
  const resetLinks = (): Promise<void> => app.meetings.resetLinks(room).catch((e: unknown) => {
    const failure = failureOf(e);
    if (failure.code === 'forbidden') throw new TranslatedError(resetLinksText('ownerOnly'));
    throw failure.code === 'unauthorized' || failure.code === 'token_expired' ? new TranslatedError(resetLinksText('refused')) : failure;
  });
  return (
    <FormDialog name="reset-links" title={t('links.reset')} danger submitLabel={resetLinksText('confirm')} submit={{ action: 'reset-confirm' }} onSubmit={resetLinks}>
      <p>{resetLinksText('stops')}</p>
      <p>{resetLinksText('stays')}</p>
    </FormDialog>
  );
}
