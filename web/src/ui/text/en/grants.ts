import grantNames from './grantnames';

export default {
  ...grantNames,
  title: 'Links and tokens',
  help: 'Access that you have issued. Revoke any that you no longer need.',
  expires: 'Expires ',
  more: 'Show more',
};
