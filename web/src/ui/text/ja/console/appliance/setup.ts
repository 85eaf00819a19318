import type english from '../../../en/console/appliance/setup';

export default {
  title: 'セットアップガイド',
  description: '本番運用を始めるまでに必要な作業です。',
  done: '完了',
  todo: '未完了',
  administrator: '管理者を作成する',
  claimed: '最初のアカウントは作成済みです。',
  unclaimed: 'アカウントがまだありません。サインアウトして、最初の管理者を作成してください。',
  secondFactor: 'アカウントを 2 段階認証で保護する',
  secondFactorText: '管理者のパスワードだけでコンソールに入れる状態は避けてください。',
  doctor: 'このノードを診断する',
  doctorText: '「sotto doctor」の診断結果です。多くの項目は、設定ファイルまたはホストの設定変更で解消できます。',
  runAgain: '再診断',
  passed: '問題のない項目（{count} 件）',
  'status.warn': '警告',
  'status.fail': 'エラー',
} satisfies typeof english;
