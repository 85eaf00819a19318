import type english from '../../../en/console/appliance/turn';

export default {
  title: 'TURN アロケーション',
  description: 'このシステムを経由して通信をリレーしているクライアントです。',
  empty: 'アロケーションはありません',
  emptyHint: 'TURN サーバーを使用中のクライアントがここに表示されます。',
  user: 'ユーザー',
  client: 'クライアント',
  relayed: 'リレーアドレス',
  node: 'ノード',
  up: '上り',
  down: '下り',
  dropped: '破棄パケット',
  expires: '有効期限',
  end: '終了',
  endTitle: 'このアロケーションを終了しますか？',
  endMessage: '{client} の通信が停止します。認証情報が有効な間は、クライアントは再びアロケーションを作成できます。',
  ended: 'アロケーションを終了しました',
} satisfies typeof english;
