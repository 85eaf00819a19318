export default {
  title: 'Account audit log',
  description: 'Sign-ins, changes to accounts and policies, and refused requests, as recorded by the identity service.',
  search: 'Event, name, email address or ID',
  empty: 'No matching records on this page',
  namesakes: 'Several accounts match. To see the records of one, search for its ID.',
};
