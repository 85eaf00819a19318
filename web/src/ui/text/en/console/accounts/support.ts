export default {
  title: 'User lookup',
  description: 'Shows the metadata that the policy allows support staff to see. Each lookup is audited.',
  reason: 'Reason',
  reasonHelp: 'For example, a ticket number.',
  lookUp: 'Look up',
  disabledFeatures: 'Disabled features',
};
