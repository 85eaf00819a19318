// Resetting a room's links, and credentials that have ended.

export default {
  'links.reset': 'Reset host and viewer links',
  'links.reset.note': 'Earlier host and viewer links stop working',
  'links.reset.done': 'The host and viewer links were reset.',
  'access.ended.title': 'Your access to this meeting has ended',
  'access.ended.account-ended': 'Your account, or the account that gave you access, was disabled or deleted.',
  'access.ended.device-wiped': 'This device, or the device that gave you access, was wiped.',
  'access.ended.signed-out': 'This device, or the device that gave you access, was signed out.',
  'access.ended.revoked': 'The link or token that you joined with was revoked.',
};
