// Resetting a room's links, and credentials that have ended.

export default {
  'links.reset': 'Reset host and viewer links',
  'links.reset.done': 'The host and viewer links were reset.',
  'access.ended.title': 'Your access to this meeting has ended',
  'access.ended.account-ended': 'Your account, or the account that gave you access, was disabled or deleted.',
  'access.ended.device-wiped': 'This device, or the device that gave you access, was wiped.',
  'access.ended.signed-out': 'This device, or the device that gave you access, was signed out.',
  'access.ended.revoked': 'The link or token that you joined with was revoked.',
  'access.ended.membership-ended': 'You are no longer a member of the conversation that this meeting belongs to.',
  'rooms.title': 'Your rooms',
  'rooms.manage': 'Manage room',
  'space.nonMembers': 'Non-members: {count}',
  'error.link_replaced': 'This link has been replaced.',
  'hint.link_replaced': 'Ask the host for the new link.',
  'error.room_canceled': 'This meeting was canceled.',
  'hint.room_canceled': 'Contact the organizer if you need a new link.',
  'meeting.canceled': 'This meeting was canceled. You can stay, but nobody can join or rejoin.',
  'error.room_suspended': 'This room is suspended.',
  'hint.room_suspended': 'Its owner’s account is no longer active. Ask your contact for another link.',
};
