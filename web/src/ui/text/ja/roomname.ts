import type english from '../en/roomname';

export default {
  'breakout.name': 'ルーム {number}',
} satisfies typeof english;
