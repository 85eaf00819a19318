import { defineText } from '../i18n';

export const t = defineText({
  title: ['Second factors', '2 段階認証'],
  description: ['Users can protect their accounts with an authenticator app or a passkey.', 'ユーザーは、認証アプリまたはパスキーでアカウントを保護できます。'],
  policy: ['Policy', 'ポリシー'],
  resetHint: ['To reset the second factors of a user who has lost them, open that user’s page.', '認証手段を紛失したユーザーの 2 段階認証は、そのユーザーのページでリセットできます。'],
  required: ['Require a second factor for', '2 段階認証を必須にする対象'],
  requiredHelp: ['Affected users without a second factor are signed out, and set one up when they sign in.', '未設定の対象ユーザーはサインアウトされ、次回のサインイン時に設定します。'],
  'required.none': ['No users (optional)', 'なし（任意）'],
  'required.administrators': ['Administrators, officers, operators and support staff', '管理者、各担当者、オペレーター'],
  'required.everyone': ['All users', 'すべてのユーザー'],
  enrollFirst: ['Set up a second factor for your own account first. This policy would sign you out.', '先に自分のアカウントに 2 段階認証を設定してください。このままではサインアウトされます。'],
});
