import type english from '../../../en/console/keys/providers';

export default {
  title: 'DLP プロバイダー',
  description: 'データ損失防止（DLP）プロバイダーは、各メッセージを検査します。コマンドラインで追加したプロバイダーは、ここには表示されません。',
  empty: 'プロバイダーはありません',
  add: 'プロバイダーを追加',
  warning: '承認されると、組織のすべてのメッセージの内容がこのプロバイダーに送信されます。',
  nameHelp: 'アラートに表示されます。英数字、ピリオド、ハイフン、アンダースコアを使用できます。',
  url: 'URL',
  roots: 'CA 証明書（PEM）',
  rootsHelp: 'プロバイダーがプライベート CA を使用している場合のみ必要です。',
  rootsTooLong: 'CA 証明書が長すぎます。ルート証明書のみを入力してください。',
  fileSize: '1 回に送信するファイルの上限（MiB）',
  mayDelete: 'メッセージの削除を許可',
  history: '既存のメッセージも検査',
  secretOf: '{name} の署名シークレット',
  secretHelp: 'リクエストが Sotto から送信されたことを、プロバイダーが検証するために使用します。',
  approveTitle: '{name} を承認しますか？',
  removeTitle: '{name} を削除しますか？',
  removeMessage: 'メッセージは送信されなくなり、未処理の検査は破棄されます。',
} satisfies typeof english;
