// Encoders that wait at the streaming connector.

export default {
  'encoder.tile': '{name} ({title})',
};
