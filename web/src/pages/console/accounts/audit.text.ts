import { defineText } from '../i18n';

export const t = defineText({
  title: ['Account audit log', 'アカウントの監査ログ'],
  description: ['Sign-ins, changes to accounts and policies, and refused requests, as recorded by the identity service.', 'ID サービスが記録した、サインイン、アカウントやポリシーの変更、拒否されたリクエストの履歴です。'],
  search: ['Event, email address or ID', 'イベント、メールアドレス、ID'],
  empty: ['No matching records on this page', 'このページに該当する記録はありません'],
});
