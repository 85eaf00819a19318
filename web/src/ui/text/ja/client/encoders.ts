import type english from '../../en/client/encoders';

export default {
  'encoder.tile': '{name}（{title}）',
} satisfies typeof english;
