import type english from '../../../en/console/insight/logs';

export default {
  title: 'ログ',
  description: 'アプライアンスと各サービスの、起動後の最近のログです。機密情報は除去されています。',
  refresh: '更新',
  empty: '該当するログはありません',
  unreachable: '次のノードまたはサービスが応答しないため、そのログは表示されていません: {names}。原因は稼働状況のページで確認できます。',
  time: '日時',
  level: 'レベル',
  'level.info': '情報',
  'level.warn': '警告',
  'level.error': 'エラー',
  warnings: '警告とエラー',
  process: 'プロセス',
  node: 'ノード',
  message: 'メッセージ',
} satisfies typeof english;
