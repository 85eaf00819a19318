import type english from '../../../en/console/accounts/support';

export default {
  title: 'ユーザーの照会',
  description: 'ポリシーでサポート担当者に許可されたメタデータを表示します。照会はすべて監査ログに記録されます。',
  reason: '理由',
  reasonHelp: '例: チケット番号',
  lookUp: '照会',
  disabledFeatures: '無効な機能',
} satisfies typeof english;
