// The notice that replaces the composer of a space in which nothing can be sent.

import { m } from '../../ui/text/messaging';
import { h, setText } from '../../ui/dom';
import type { Space } from '../../lib/messaging/space';
import type { Part } from './context';

export const isReadOnly = ({ info }: Space): boolean => info.archived === true || info.peerGone === true;

export function createReadOnlyNotice(space: Space): Part {
  const element = h('p', { class: 'msg-read-only', role: 'status' });
  return {
    element,
    update() {
      element.hidden = !isReadOnly(space);
      if (!element.hidden) setText(element, m(space.info.archived ? 'error_archived' : 'peerGone'));
    },
  };
}
