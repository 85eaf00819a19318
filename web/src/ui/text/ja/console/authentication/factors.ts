import type english from '../../../en/console/authentication/factors';

export default {
  title: '2 段階認証',
  description: 'ユーザーは、認証アプリまたはパスキーでアカウントを保護できます。',
  policy: 'ポリシー',
  resetHint: '認証手段を紛失したユーザーの 2 段階認証は、そのユーザーのページでリセットできます。',
  required: '2 段階認証を必須にする対象',
  requiredHelp: '未設定の対象ユーザーはサインアウトされ、次回のサインイン時に設定します。',
  'required.none': 'なし（任意）',
  'required.administrators': '管理者、各担当者、オペレーター',
  'required.everyone': 'すべてのユーザー',
  enrollFirst: '先に自分のアカウントに 2 段階認証を設定してください。このままではサインアウトされます。',
} satisfies typeof english;
