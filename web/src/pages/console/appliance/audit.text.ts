import { defineText } from '../i18n';

export const t = defineText({
  title: ['Audit log', '監査ログ'],
  description: ['Administrative changes, meeting events, refusals and failures of the appliance. The identity service and the KMS keep their own logs.', 'アプライアンスでの管理操作、会議のイベント、拒否、障害の記録です。ID サービスと KMS には、それぞれ専用のログがあります。'],
  empty: ['No matching events', '該当するイベントはありません'],
  time: ['Time', '日時'],
  kind: ['Category', '種別'],
  event: ['Event', 'イベント'],
  actor: ['Actor', '実行者'],
  object: ['Object', '対象'],
  room: ['Room', 'ルーム'],
  outcome: ['Outcome', '結果'],
  'kind.admin': ['Administration', '管理操作'],
  'kind.meeting': ['Meeting', '会議'],
  'kind.security': ['Security', 'セキュリティ'],
  'kind.failure': ['Failure', '障害'],
  'outcome.done': ['Succeeded', '成功'],
  'outcome.refused': ['Refused', '拒否'],
  'outcome.failed': ['Failed', '失敗'],
});
