// Encoders that wait at the streaming connector.

export default {
  'encoder.tile': '{name} ({title})',
  'encoder.knocked': 'The encoder {name} wants to join',
  'encoder.knocked.encrypted': '{text}. Admitting an encoder gives the stream relay the meeting’s keys.',
};
