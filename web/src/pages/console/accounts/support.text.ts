import { defineText } from '../i18n';

export const t = defineText({
  title: ['User lookup', 'ユーザーの照会'],
  description: ['Shows the metadata that the policy allows support staff to see. Each lookup is audited.', 'ポリシーでサポート担当者に許可されたメタデータを表示します。照会はすべて監査ログに記録されます。'],
  reason: ['Reason', '理由'],
  reasonHelp: ['For example, a ticket number.', '例: チケット番号'],
  lookUp: ['Look up', '照会'],
  disabledFeatures: ['Disabled features', '無効な機能'],
});
