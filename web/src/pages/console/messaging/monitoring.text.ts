import { defineText } from '../i18n';

export const t = defineText({
  title: ['DLP and archives', 'DLP とアーカイブ'],
  description: ['Data loss prevention (DLP) providers and archives receive each message. They are set up on the command line.', 'データ損失防止（DLP）プロバイダーとアーカイブは、すべてのメッセージを受け取ります。設定はコマンドラインで行います。'],
  feeds: ['Providers and archives', 'プロバイダーとアーカイブ'],
  noFeeds: ['No DLP provider or archive is connected', '接続されている DLP プロバイダーやアーカイブはありません'],
  kind: ['Type', '種類'],
  'kind.dlp': ['DLP provider', 'DLP プロバイダー'],
  'kind.archive': ['Archive', 'アーカイブ'],
  pending: ['Pending changes', '未処理の変更'],
  alerts: ['DLP alerts', 'DLP アラート'],
  alertsDescription: ['Alerts hold no content and are kept for a year. The link opens the space in eDiscovery.', 'アラートに本文は含まれず、1 年間保持されます。リンクから電子情報開示でスペースを検索できます。'],
  noAlerts: ['No alerts', 'アラートはありません'],
  action: ['Action', '処理'],
  'action.flag': ['Flagged', '検出'],
  'action.delete': ['Deleted', '削除'],
  rule: ['Rule and provider', 'ルールとプロバイダー'],
  sender: ['Sender', '送信者'],
  message: ['Space and message', 'スペースとメッセージ'],
});
