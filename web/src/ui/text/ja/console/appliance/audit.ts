import type english from '../../../en/console/appliance/audit';

export default {
  title: '監査ログ',
  description: 'アプライアンスでの管理操作、会議のイベント、拒否、障害の記録です。ID サービスと KMS には、それぞれ専用のログがあります。',
  empty: '該当するイベントはありません',
  time: '日時',
  kind: '種別',
  event: 'イベント',
  actor: '実行者',
  object: '対象',
  room: 'ルーム',
  outcome: '結果',
  'kind.admin': '管理操作',
  'kind.meeting': '会議',
  'kind.security': 'セキュリティ',
  'kind.failure': '障害',
  'outcome.done': '成功',
  'outcome.refused': '拒否',
  'outcome.failed': '失敗',
} satisfies typeof english;
