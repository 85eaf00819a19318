import type english from '../../../en/console/accounts/audit';

export default {
  title: 'アカウントの監査ログ',
  description: 'ID サービスが記録した、サインイン、アカウントやポリシーの変更、拒否されたリクエストの履歴です。',
  search: 'イベント、メールアドレス、ID',
  empty: 'このページに該当する記録はありません',
} satisfies typeof english;
