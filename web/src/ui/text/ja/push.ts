import type english from '../en/push';

export default {
  message: '新しいメッセージがあります',
  mention: 'あなた宛てのメンションがあります',
} satisfies typeof english;
