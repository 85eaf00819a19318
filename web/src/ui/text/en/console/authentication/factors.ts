export default {
  title: 'Second factors',
  description: 'Users can protect their accounts with an authenticator app or a passkey.',
  policy: 'Policy',
  resetHint: 'To reset the second factors of a user who has lost them, open that user’s page.',
  required: 'Require a second factor for',
  requiredHelp: 'Affected users without a second factor are signed out, and set one up when they sign in.',
  'required.none': 'No users (optional)',
  'required.administrators': 'Administrators, officers, operators and support staff',
  'required.everyone': 'All users',
  enrollFirst: 'Set up a second factor for your own account first. This policy would sign you out.',
};
