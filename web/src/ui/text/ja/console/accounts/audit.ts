import type english from '../../../en/console/accounts/audit';

export default {
  title: 'アカウントの監査ログ',
  description: 'ID サービスが記録した、サインイン、アカウントやポリシーの変更、拒否されたリクエストの履歴です。',
  search: 'イベント、名前、メールアドレス、ID',
  empty: 'このページに該当する記録はありません',
  namesakes: '複数のアカウントが該当します。特定のアカウントの記録を見るには、その ID で検索してください。',
} satisfies typeof english;
