export default {
  'board.inUse': 'The whiteboard is in use.',
  'board.open': 'Open',
  'board.new': 'New whiteboard',
  'board.name': 'Name',
  'board.create': 'Create',
};
