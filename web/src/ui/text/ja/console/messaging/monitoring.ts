import type english from '../../../en/console/messaging/monitoring';

export default {
  title: 'DLP とアーカイブ',
  description: 'データ損失防止（DLP）プロバイダーとアーカイブは、すべてのメッセージを受け取ります。アーカイブの設定はコマンドラインで行います。',
  feeds: 'プロバイダーとアーカイブ',
  noFeeds: '接続されている DLP プロバイダーやアーカイブはありません',
  kind: '種類',
  'kind.dlp': 'DLP プロバイダー',
  'kind.archive': 'アーカイブ',
  pending: '未処理の変更',
  alerts: 'DLP アラート',
  alertsDescription: 'アラートに本文は含まれず、1 年間保持されます。リンクから電子情報開示でスペースを検索できます。',
  noAlerts: 'アラートはありません',
  action: '処理',
  'action.flag': '検出',
  'action.delete': '削除',
  rule: 'ルールとプロバイダー',
  sender: '送信者',
  message: 'スペースとメッセージ',
} satisfies typeof english;
