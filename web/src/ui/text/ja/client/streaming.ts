import type english from '../../en/client/streaming';

export default {
  'stream.live': '{name} に配信中',
  'stream.notLoaded': 'ライブ配信を操作するには、ページを再読み込みしてください。',
  'stream.interrupted': 'ライブ配信が {name} に届いていません。接続を試みています…',
} satisfies typeof english;
