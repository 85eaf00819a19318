import type english from '../../../en/console/accounts/transfer';

export default {
  title: '所有権の引き継ぎ',
  from: '引き継ぎ元',
  fromHelp: '無効化または削除されたアカウントを選びます。',
  to: '引き継ぎ先',
  meetings: '予約済みの会議とルーム',
  recordings: '録画',
  bots: 'ボット',
  grants: 'トークンなどの認証情報',
  secretsHelp: '引き継ぎ元の鍵やトークンは無効のままです。引き継ぎ後に再発行してください。',
  skipped: 'ロール不足のため対象外',
  keys: '録画の鍵',
  pending: '承認待ちの鍵',
  credentialHelp: 'KMS にオフィサーがいる場合、暗号化された録画の鍵の引き継ぎには 2 名の承認が必要です。それぞれが認証情報を入力して、このフォームを送信します。',
  submit: '引き継ぐ',
  result: '引き継ぎの結果',
  linksHelp: '会議のリンクは変わりません。主催者用、視聴用、エンコーダー用のリンクは使えなくなります。',
  noParts: '引き継ぐものを選択してください。',
  partial: '引き継ぎは完了していません',
  partialHelp: '移動したのは次のものだけです。エラーを解消して、もう一度実行してください。重複して引き継がれることはありません。',
} satisfies typeof english;
