export default {
  'plan.transfer.label': 'Email address of the new organizer',
  'plan.transfer.help': 'The link and the code stay the same. Existing host links stop working.',
  'plan.transfer.unknown': 'No other user of your organization has this address.',
  'plan.transfer.full': 'This user has too many scheduled meetings.',
};
