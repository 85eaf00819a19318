// Live streams.

export default {
  'stream.live': 'Streaming to {name}',
  'stream.notLoaded': 'Reload the page to control live streams.',
  'stream.interrupted': 'The live stream is not reaching {name}. Trying to connect…',
};
