import type { VNode } from 'preact';
import { Notice } from '../ui';
import { t } from './unreachable.text';

/** Warns that a cluster-wide list is incomplete. */
export function UnreachableNodes({ nodes }: { nodes: readonly string[] | null | undefined }): VNode | null {
  return nodes?.length ? <Notice tone="warning">{t('unreachable', { nodes: nodes.join(', ') })}</Notice> : null;
}
