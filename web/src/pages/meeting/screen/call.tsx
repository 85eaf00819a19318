// What a meeting shows if it is the call of a space.

import type { VNode } from 'preact';
import { isArchived } from '../../../lib/meeting/archive';
import { Icon } from '../../../ui/components/icon';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/i18n';
import { Signal } from '../../../ui/signal';
import type { ViewProps } from '../../viewprops';

/** Names the members that are being rung, have declined or have not answered. */
export const callProgress = new Signal('');

/** Empty outside a direct call. It names nobody, because browsers keep titles in their history. */
export const directCallTitle = new Signal('');

export function CallStrip(): VNode {
  const text = useStore(callProgress);
  return <div class="strip call-progress" role="status" hidden={!text}><Icon name="telephone" /><span>{text}</span></div>;
}

export function ArchiveMark({ state }: ViewProps): VNode | null {
  if (!isArchived(state)) return null;
  const text = t(state.recording.active ? 'archive.mark.recording' : 'archive.mark');
  return <span class="recording-mark outside" data-mark="archive" aria-hidden="true"><Icon name="chat" /><span>{text}</span></span>;
}
