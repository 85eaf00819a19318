// Live streams.

export default {
  'stream.layout': 'Layout',
  'stream.layout.grid': 'Grid',
  'stream.layout.speaker': 'Active speaker',
  'stream.help': 'The stream shows the participants of the main room with their names, and shared screens large. Everyone sees where it goes.',
  'stream.help.encrypted': 'The meeting stays end-to-end encrypted. Only your organization’s streaming connector gets its keys and your stream key. The destination receives it unencrypted.',
  'stream.unapproved': 'No approved streaming connector serves this destination, so end-to-end encryption is off while the stream runs.',
  'stream.unapproved.required': 'This meeting requires end-to-end encryption, and no approved streaming connector serves this destination. Ask your administrator.',
  'stream.zeroTrust': 'A Zero-Trust meeting cannot be streamed.',
  'stream.uncertified': 'The stream was not started, because the connector could not prove that it is approved, or names another destination. It did not get your stream key.',
  'stream.unavailable': 'No streaming connector is free. Try again later.',
  'stream.lost': 'The live stream has ended, because no streaming connector could take it over.',
  'stream.interrupted': 'The live stream is not reaching {name}. Trying to connect…',
  'stream.notResumed': 'The live stream has ended, because the connection to {name} was lost and could not be restored.',
  'stream.reason.refused': 'This meeting cannot be streamed: its encryption policy forbids it, or a host has ended its broadcast.',
  'stream.reason.ended': 'A host has ended the stream.',
  'stream.reason.no_ffmpeg': 'The streaming connector cannot stream, because ffmpeg is not installed on its machine.',
  'stream.end.ask': 'End the live stream?',
};
