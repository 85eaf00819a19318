import { defineText } from '../i18n';

export const t = defineText({
  title: ['TURN allocations', 'TURN アロケーション'],
  description: ['Clients that relay their traffic through this installation.', 'このシステムを経由して通信をリレーしているクライアントです。'],
  empty: ['No allocations', 'アロケーションはありません'],
  emptyHint: ['Clients appear here while they use the TURN server.', 'TURN サーバーを使用中のクライアントがここに表示されます。'],
  user: ['User', 'ユーザー'],
  client: ['Client', 'クライアント'],
  relayed: ['Relayed address', 'リレーアドレス'],
  node: ['Node', 'ノード'],
  up: ['From client', '上り'],
  down: ['To client', '下り'],
  dropped: ['Dropped packets', '破棄パケット'],
  expires: ['Expires', '有効期限'],
  end: ['End', '終了'],
  endTitle: ['End this allocation?', 'このアロケーションを終了しますか？'],
  endMessage: ['Traffic of {client} stops. The client can allocate again while its credentials are valid.', '{client} の通信が停止します。認証情報が有効な間は、クライアントは再びアロケーションを作成できます。'],
  ended: ['Allocation ended', 'アロケーションを終了しました'],
});
