import { defineText } from '../i18n';

export const t = defineText({
  title: ['Setup guide', 'セットアップガイド'],
  description: ['What remains to be done before this installation is ready for production.', '本番運用を始めるまでに必要な作業です。'],
  done: ['Done', '完了'],
  todo: ['To do', '未完了'],
  administrator: ['Create the administrator', '管理者を作成する'],
  claimed: ['The first account exists.', '最初のアカウントは作成済みです。'],
  unclaimed: ['There is no account yet. Sign out to create the first administrator.', 'アカウントがまだありません。サインアウトして、最初の管理者を作成してください。'],
  secondFactor: ['Protect your account with a second factor', 'アカウントを 2 段階認証で保護する'],
  secondFactorText: ['An administrator’s password alone should not open the console.', '管理者のパスワードだけでコンソールに入れる状態は避けてください。'],
  doctor: ['Check this node', 'このノードを診断する'],
  doctorText: ['The findings of “sotto doctor”. Most need a change to the configuration file or the host.', '「sotto doctor」の診断結果です。多くの項目は、設定ファイルまたはホストの設定変更で解消できます。'],
  runAgain: ['Check again', '再診断'],
  passed: ['Passed checks ({count})', '問題のない項目（{count} 件）'],
  'status.warn': ['Warning', '警告'],
  'status.fail': ['Failure', 'エラー'],
});
