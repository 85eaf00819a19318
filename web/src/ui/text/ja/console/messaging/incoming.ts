import type english from '../../../en/console/messaging/incoming';

export default {
  'title': 'Webhook とメール',
  'description': '外部からスペースに投稿するための URL とメールアドレスです。メンバーがスペースの設定で作成します。',
  'empty': 'Webhook とメールアドレスはありません',
  'name': '名前',
  'space': 'スペース',
  'owner': '所有者',
  'used': '最終使用',
  'active': '有効',
  'paused': '停止中',
  'delete': '削除',
  'deleteTitle': '{name} を削除しますか？',
  'deleteMessage': 'URL またはアドレスはすぐに使えなくなります。投稿済みのメッセージは残ります。',
  'sender': '{name}（Webhook）',
  'mailSender': '{name}（メール・差出人未確認）',
  'kind': '種類',
  'webhook': 'Webhook',
  'mail': 'メール',
  ownerLeft: '所有者がスペースにいません',
} satisfies typeof english;
