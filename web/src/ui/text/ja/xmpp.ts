import type english from '../en/xmpp';

export default {
  'unencrypted': 'エンドツーエンドでは暗号化されていません。XMPP ゲートウェイと XMPP サーバーはこの会話を読めます。',
  'disconnected': 'XMPP ゲートウェイが接続されていません。メッセージは最長 24 時間、送信待ちになります。',
  'blocked': 'この相手をブロックしています。',
  'requested': 'この相手がオンライン状態の共有を求めています。',
  'accept': '許可',
  'decline': '拒否',
  'block': 'ブロック',
  'unblock': 'ブロックを解除',
  'share': 'オンライン状態を互いに共有する',
  'limits': '相手に届くのはテキストとその編集だけです。リアクションは届かず、メッセージを削除しても相手側には残ります。',
  'ownAddress': 'あなたの XMPP アドレスは {address} です。',
  'address': 'または XMPP アドレス（エンドツーエンド暗号化なし）',
  'start': '開始',
  'malformed': 'name@example.net の形式で入力してください。',
  'domains': '組織で許可されているドメインは次のとおりです: {domains}',
  'undelivered': 'このメッセージは届きませんでした。',
  'cause.recipient': 'アドレスが存在しないか、受信を拒否されています。',
  'cause.server': '相手のサーバーに接続できませんでした。',
  'cause.unreadable': '内容を読み取れませんでした。もう一度送信してください。',
  'cause.policy': 'ブロック、ポリシー、または制限により送信できません。',
} satisfies typeof english;
