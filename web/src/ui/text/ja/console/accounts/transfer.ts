import type english from '../../../en/console/accounts/transfer';

export default {
  title: '所有権の引き継ぎ',
  from: '引き継ぎ元',
  fromHelp: '無効化されたアカウントを選びます。削除済みの場合は、監査ログにある ID を入力してください。',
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
} satisfies typeof english;
