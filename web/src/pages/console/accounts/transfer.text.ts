import { defineText } from '../i18n';

export const t = defineText({
  title: ['Transfer ownership', '所有権の引き継ぎ'],
  from: ['Former owner', '引き継ぎ元'],
  fromHelp: ['A disabled account. For a deleted one, enter its ID from the audit log.', '無効化されたアカウントを選びます。削除済みの場合は、監査ログにある ID を入力してください。'],
  to: ['New owner', '引き継ぎ先'],
  meetings: ['Scheduled meetings', '予約済みの会議'],
  recordings: ['Recordings', '録画'],
  bots: ['Bots', 'ボット'],
  grants: ['Tokens and other grants', 'トークンなどの認証情報'],
  secretsHelp: ['Their secrets work again. Replace those that the former owner knows.', 'シークレットが再び有効になります。引き継ぎ元のユーザーが知っているものは更新してください。'],
  skipped: ['Skipped for lack of a role', 'ロール不足のため対象外'],
  keys: ['Keys of recordings', '録画の鍵'],
  pending: ['Keys that await approval', '承認待ちの鍵'],
  credentialHelp: [
    'If the KMS has officers, the keys of encrypted recordings need the approval of two. Each submits this form with their credential.',
    'KMS にオフィサーがいる場合、暗号化された録画の鍵の引き継ぎには 2 名の承認が必要です。それぞれが認証情報を入力して、このフォームを送信します。',
  ],
  submit: ['Transfer', '引き継ぐ'],
  result: ['Transferred', '引き継ぎの結果'],
});
