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
  deleteMessage: 'The accounts stay. They leave the spaces to which this group has added them. Rules and switches for this group no longer apply to them, which can lift an information barrier. A new group with the same name does not take its place.',
  removeTitle: 'Remove {name} from {group}?',
  removeMessage: 'The user leaves the spaces to which this group has added them. Its rules and switches no longer apply to the user, which can lift an information barrier.',
};
