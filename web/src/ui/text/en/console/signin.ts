export default {
  needsFactor: 'Add a second factor',
  'refused.second_factor_required': 'At this address, the console needs a second factor. Add one on your account page, then return here.',
  'refused.role_required': 'Your account has no administrative role.',
  accountPage: 'Open your account page',
  useAccount: 'Sign in with an account',
  useToken: 'Use an admin token',
  token: 'Admin token',
  tokenHelp: 'A named token, or the contents of admin/token in the data directory. A token does not open accounts or keys.',
  'ended.unmanaged': 'You were signed out because your organization admits only managed devices.',
  'ended.idle': 'You were signed out after a period of inactivity.',
  'ended.wiped': 'An administrator has erased the data that this browser had stored.',
  'ended.revoked': 'Your session has expired or was revoked.',

  welcome: 'Welcome to Sotto',
  welcomeText: 'Create the first administrator of {domain}. The setup guide follows.',
  localDomain: 'identity.domain is still “localhost”. For production, set it before you create this account: it cannot be changed later.',
  claimHelp: 'On the server, “sotto ctl organisations list” shows it.',
  createAdministrator: 'Create administrator',

  profile: 'Your sign-in',
  profileText: 'A passkey works only on the host name on which you add it.',
};
