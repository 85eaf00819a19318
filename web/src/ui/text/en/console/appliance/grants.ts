import grantNames from '../../grantnames';

export default {
  ...grantNames,
  title: 'Access grants',
  description: 'Links, tokens, codes, keys and webhooks. Each ends with the account that issued it.',
  empty: 'No grants',
  kind: 'Kind',
  issuer: 'Issuer',
  subject: 'Subject and scope',
  created: 'Issued',
  expires: 'Expires',
  truncated: 'Only part of the list is shown. Select a kind or an issuer to see the rest.',
  applianceOnly: 'Sign in with an account to also see invitations, reset codes, bot keys and incoming webhooks.',
  revokeTitle: 'Revoke “{name}”?',
  transfer: 'Transfer',
  transferTitle: 'Transfer “{name}”',
  recipient: 'New issuer',
  recipientHelp: 'The grant then ends with this account. A valid secret stays the same, except that of a bot. A secret that has ended stays invalid.',
  transferred: 'Grant transferred',
};
