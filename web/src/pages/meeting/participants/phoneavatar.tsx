import type { VNode } from 'preact';
import { Icon } from '../../../ui/components/icon';

/** The avatar of a caller, whose name is a number and has no initials. */
export function PhoneAvatar(): VNode {
  return <span class="avatar telephone" aria-hidden="true"><Icon name="telephone" /></span>;
}
