// Asks a host what to do with a viewer link that a removal has closed.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/questions';
import type { ViewProps } from '../../viewprops';
import { canCopyViewerLink, findLinkClosure, reopenViewerLink } from '../viewerlink';
import { confirmReplacement } from './replacelink';

export function ClosedLinkStrip(props: ViewProps): VNode | null {
  return props.state.role === 'host' && findLinkClosure(props.state) === 'removal' ? <Choices {...props} /> : null;
}

function Choices({ app, state }: ViewProps): VNode | null {
  const [isDismissed, setDismissed] = useState(false);
  if (isDismissed) return null;
  return (
    <div class="strip" data-strip="closed-link">
      <Icon name="warning" /><span role="alert">{t('questions.closed')}</span>
      {canCopyViewerLink(state) && <Button small action="replace-closed-link" onClick={() => confirmReplacement(app)}>{t('questions.replace')}</Button>}
      <Button small action="reopen-closed-link" onClick={() => void reopenViewerLink(app)}>{t('viewerLink.reopen')}</Button>
      <IconButton icon="close" label={t('questions.closed.keep')} onClick={() => setDismissed(true)} />
    </div>
  );
}
