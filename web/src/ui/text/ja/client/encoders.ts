import type english from '../../en/client/encoders';

export default {
  'encoder.tile': '{name}（{title}）',
  'encoder.knocked': 'エンコーダー {name} が参加を希望しています',
  'encoder.knocked.encrypted': '{text}。エンコーダーの入室を許可すると、配信中継サービスに会議の鍵が渡されます。',
} satisfies typeof english;
