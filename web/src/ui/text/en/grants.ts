import grantNames from './grantnames';

export default {
  ...grantNames,
  'kind.incoming-webhook': 'Incoming webhook',
  'kind.space-address': 'Email address of a space',
  title: 'Links and tokens',
  help: 'Access that you have issued. Revoke any that you no longer need.',
  expires: 'Expires ',
  more: 'Show more',
};
