export default {
  stops: 'All earlier host links, viewer links and encoder tokens for this room stop working. Viewers and encoders are disconnected, and anyone who has left must join as a new participant.',
  stays: 'You remain a host, and participants stay in the meeting with their roles. The invitation link and the meeting code keep working: use the waiting room or lock the meeting to keep people out.',
  confirm: 'Reset links',
  ownerOnly: 'Only the organizer can reset the links.',
  refused: 'Your host link is no longer valid. Ask the organizer for a new one.',
};
