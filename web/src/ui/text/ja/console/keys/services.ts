import type english from '../../../en/console/keys/services';

export default {
  title: '連携サービス',
  description: 'これらのサービスは、復号した内容を組織内のほかのシステムとやり取りします。サービスの利用と設定の変更には、オフィサーの承認が必要です。',
  notConfigured: 'まだ設定されていません。',
  failing: 'このサービスは正常に動作していません',
  edit: '設定を編集',
  editTitle: '{name}の設定',
  warning: '承認されると、ここで指定したサーバーに復号済みの内容が送信されます。',
  tooLong: '設定が長すぎます。CA 証明書にはルート証明書だけを入力してください。',
  save: '保存',
  saved: '設定を保存しました',
  show: '表示',
  pending: '{officer} が変更を申請しました。別のオフィサーの承認が必要です。',
  review: '内容を確認',
  reject: '却下',
  approveTitle: 'この設定を承認しますか？',
  remove: '設定を削除',
  removeTitle: '「{name}」の設定を削除しますか？',
  removeMessage: 'サーバーへの接続を停止します。設定し直すには、改めて承認が必要です。',
  'field.url': 'URL',
  'field.model': 'モデル',
  'field.api-key': 'API キー',
  'field.roots': 'CA 証明書（PEM）',
  'help.roots': 'サーバーがプライベート CA を使用している場合のみ必要です。',
  'field.allow-http': 'TLS なしの HTTP を許可',
  'help.allow-http': '内容が暗号化されずにネットワークを流れます。',
  'field.mail.domain': 'アドレスのドメイン',
  'help.mail.domain': '例: spaces.example.org。このドメイン宛てのメールが受信サービスに届くようにしてください。',

  // Assistant
  'help.assistant.url': 'OpenAI 互換 API の URL です（例：http://127.0.0.1:11434/v1）。空欄の場合は、会議の開始と予約のみ利用できます。',
  'field.assistant.context-tokens': 'コンテキスト長（トークン）',
  'help.assistant.context-tokens': 'サーバー側の設定値以下にしてください。長い会話は分割して要約されます。',
  'field.assistant.timeout-seconds': 'リクエストのタイムアウト（秒）',

  // Calendar
  'field.caldav.url': 'CalDAV サーバーの URL',
  'help.caldav.url': '各ユーザーがホーム画面の「カレンダー連携」からこのサーバーに接続します。',
  'field.caldav.interval': '同期の間隔（秒）',

  // Captions
  'help.captions.url': '文字起こし API の URL です（whisper.cpp の例：http://127.0.0.1:8080/inference）。コネクターは「機能」で有効にします。',
  'field.captions.languages': '言語',
  'help.captions.languages': '主催者が選択できる言語です（例：ja,en）。auto を指定すると、音声認識サーバーが判定します。',
  'field.captions.max-meetings': 'コネクターごとの同時会議数の上限',

  // XMPP
  'field.xmpp.server': 'XMPP サーバー',
  'help.xmpp.server': 'コンポーネント用のホストとポートです（例: 127.0.0.1:5347）。',
  'field.xmpp.domain': 'コンポーネントのドメイン',
  'help.xmpp.domain': 'ユーザーのアドレスに使われます（例: alice@sotto.example.org）。',
  'field.xmpp.secret': 'コンポーネントのシークレット',
  'field.xmpp.contact-domains': '相手のドメイン',
  'help.xmpp.contact-domains': 'カンマで区切ります。すべて許可する場合は * を入力します。メッセージのポリシーでも xmpp.invalid との外部通信を許可してください。',
  'field.xmpp.mail-domain': 'ユーザーのメールドメイン',
  'help.xmpp.mail-domain': 'XMPP アドレスではこのドメインを省略します。既定値は組織のドメインです。',
  'field.xmpp.replies-only': '組織のユーザーだけが会話を開始できるようにする',
  'field.xmpp.tls': 'TLS で接続する',
  'field.xmpp.allow-plaintext': 'リモートサーバーへの TLS なしの接続を許可する',
  'help.xmpp.allow-plaintext': 'メッセージが暗号化されずにネットワークを流れます。',
} satisfies typeof english;
