import type english from '../en/push';

export default {
  message: '新しいメッセージがあります',
  call: '着信があります',
  callMissed: '不在着信',
  callAnswered: '通話に応答しました',
  callDeclined: '応答を辞退しました',
  mention: 'あなた宛てのメンションがあります',
} satisfies typeof english;
