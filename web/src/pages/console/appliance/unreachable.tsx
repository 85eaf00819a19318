import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { Notice } from '../ui';

const t = consoleText('appliance/unreachable');

/** Warns that a cluster-wide list is incomplete. */
export function UnreachableNodes({ nodes }: { nodes: readonly string[] | null | undefined }): VNode | null {
  return nodes?.length ? <Notice tone="warning">{t('unreachable', { nodes: nodes.join(', ') })}</Notice> : null;
}
