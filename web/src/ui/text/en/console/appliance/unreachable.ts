export default {
  unreachable: 'These nodes did not respond, so their data is missing: {nodes}',
};
