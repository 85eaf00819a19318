// Polls load with the secondary dialogs.

import type { VNode } from 'preact';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { t } from '../../../ui/i18n';
import { SidePanel } from '../screen/sidepanel';
import type { ViewProps } from '../../viewprops';

function LoadErrorPanel({ app }: ViewProps): VNode {
  return <SidePanel app={app} name="polls" label={t('poll.title')}><LoadError /></SidePanel>;
}

export const PollStrip = lazy(() => import('../secondarydialogs').then((module) => module.PollStrip), () => null);
export const PollPanel = lazy(() => import('../secondarydialogs').then((module) => module.PollPanel), LoadErrorPanel);
