export default {
  title: 'Groups',
  description: 'Feature switches, contact rules and file policies can apply to groups.',
  search: 'Search by name',
  empty: 'No groups',
  create: 'Create group',
  members: 'Members',
  noMembers: 'No members',
  addMembers: 'Add members',
  deleteTitle: 'Delete {name}?',
  deleteMessage: 'The accounts stay. Rules and switches for this group no longer apply to them, which can lift an information barrier.',
};
