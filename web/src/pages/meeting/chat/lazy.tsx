// The chat panel loads with the secondary dialogs.

import type { VNode } from 'preact';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { t } from '../../../ui/i18n';
import { SidePanel } from '../screen/sidepanel';
import type { ViewProps } from '../../viewprops';

function LoadErrorPanel({ app }: ViewProps): VNode {
  return <SidePanel app={app} name="chat" label={t('chat.title')}><LoadError /></SidePanel>;
}

export const ChatPanel = lazy(() => import('../secondarydialogs').then((module) => module.ChatPanel), LoadErrorPanel);
