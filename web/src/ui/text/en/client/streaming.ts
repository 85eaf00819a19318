// Live streams.

export default {
  'stream.unapproved': 'No approved stream relay serves this destination, so end-to-end encryption is off while the stream runs.',
  'stream.uncertified': 'The stream was not started, because the service could not prove that it is approved, or names another destination. It did not get your stream key.',
  'stream.unavailable': 'No stream relay is free. Try again later.',
  'stream.notLoaded': 'Reload the page to control live streams.',
  'stream.lost': 'The live stream has ended, because no stream relay could take it over.',
  'stream.interrupted': 'The live stream is not reaching {name}. Trying to connect…',
  'stream.notResumed': 'The live stream has ended, because the connection to {name} was lost and could not be restored.',
  'stream.reason.refused': 'This meeting cannot be streamed: its encryption policy forbids it, or a host has ended its broadcast.',
  'stream.reason.ended': 'A host has ended the stream.',
  'stream.reason.no_ffmpeg': 'The stream relay cannot stream, because ffmpeg is not installed on its machine.',
  'stream.end.ask': 'End the live stream?',
};
