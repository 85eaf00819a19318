export default {
  'board.inUse': 'The whiteboard is in use.',
  'board.open': 'Open',
  'board.present': 'Present',
  'board.presentHelp': 'Show the whiteboard to everyone. A recording includes it only while you present it.',
  'board.presenting': 'You are presenting. Everyone follows your view.',
  'board.presentingRecorded': 'Everyone follows your view, and it is being recorded.',
  'board.presentingUnrecorded': 'Everyone follows your view, but it is not in the recording.',
  'board.stopPresenting': 'Stop presenting',
  'board.presentedBy': '{name} is presenting the whiteboard.',
  'board.new': 'New whiteboard',
  'board.name': 'Name',
  'board.create': 'Create',
};
