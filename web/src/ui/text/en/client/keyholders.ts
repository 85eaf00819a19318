// The entries of the participant list that come from the MLS tree.

export default {
  'holder.unnamed': 'Unnamed participant',
  'holder.elsewhere': 'In another room, can listen',
  'holder.leaving': 'Leaving, can still listen',
  'holder.unlisted': 'Hidden by the server, can listen',
  'holder.mark.elsewhere': 'Can listen from other rooms: {count}',
  'holder.present': '{name} has the meeting’s keys',
  'holder.present.elsewhere': '{name} is in another room and has the meeting’s keys',
  'holder.added': '{name} received the meeting’s keys',
  'holder.added.many': '{name} and {count} more received the meeting’s keys',
  'holder.kind.streaming': 'Stream relay',
  'holder.kind.captions': 'Captions service',
  'holder.kind.viewers': 'Viewer link',
  'holder.kind.unknown': 'Unknown service',
  'holder.note.viewers': 'Anyone with the link can watch and listen',
  'holder.explain.service': 'A service in the participant list has the meeting’s keys, so it can see and hear the meeting.',
  'holder.state.service': 'Encrypted, with a service that has the keys',
};
