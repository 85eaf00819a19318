import type english from '../../../en/console/insight/storage';

export default {
  title: 'ストレージ',
  description: 'メッセージ、ファイル、録画の使用量です。メッセージはデータベースの容量に含まれます。',
  database: 'データベース',
  recordings: '録画',
  messages: 'メッセージ',
  files: 'ファイル',
  disks: 'ディスク',
  node: 'ノード',
  used: '使用率',
  free: '空き容量',
  size: '容量',
  'holds.data': 'データディレクトリ',
  'holds.services': 'サービス',
  'holds.files': 'ファイル',
  'holds.recordings': '録画',
  largest: '使用量の多いスペース',
  largestHint: 'スペースは全部で {count} 件です。スペース名は暗号化されているため表示できません。',
  creator: '作成者',
} satisfies typeof english;
