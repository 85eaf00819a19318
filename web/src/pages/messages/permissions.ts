// The actions that a space offers to the user.

import type { Space } from '../../lib/messaging/space';

export const isReadOnly = ({ info }: Space): boolean => info.archived === true || info.peerGone === true;

const canManage = ({ info }: Space): boolean => !info.peer && (info.moderator || !info.moderated);

export const canRename = (space: Space): boolean => canManage(space) && !space.info.archived;

export const canManageMembers = (space: Space): boolean => canManage(space) && !space.info.host;

export const canPin = (space: Space): boolean => (space.info.peer !== '' || canManage(space)) && !isReadOnly(space);

export const canChangeRoles = ({ info }: Space): boolean => info.moderator && !info.host;

/** Reports false for a large space, of whose members the page knows only some. */
export function isOnlyModerator({ members }: Space, account: string): boolean {
  const moderators = members.isPaged ? [] : members.current?.filter(({ moderator }) => moderator) ?? [];
  return moderators.length === 1 && moderators[0]?.account === account;
}
