import type english from '../../../en/console/keys/officers';

export default {
  title: 'オフィサー',
  description: '鍵の開示や破棄には、個別の認証情報を持つ、独立した 2 人のオフィサーの承認が必要です。',
  empty: 'オフィサーはいません',
  firstTitle: '最初の 2 人はコマンドラインで任命します',
  firstMessage: '鍵管理サービスのマシンで、1 人につき 1 回実行してください。アカウントだけで鍵にアクセスできないようにするための制限です。',
  appointedBy: '任命者',
  appointed: '任命日時',
  commandLine: '鍵管理サービスの運用者',
  appoint: 'オフィサーを任命',
  appointMessage: '任命されたオフィサーは、任命者の申請を承認できません。下の欄には任命者の認証情報を入力してください。',
  nameHelp: '英数字、ピリオド、ハイフン、アンダースコアを使用できます。同じ名前は再利用できません。',
  credentialOf: '{name} の認証情報',
  handOver: '新しいオフィサーに渡し、控えは残さないでください。',
  remove: '解任',
  removeTitle: '{name} を解任しますか？',
  removeMessage: '認証情報は無効になり、承認待ちのサービス申請は取り消されます。独立したオフィサーが 2 人残らない場合、30 日間は何も承認できません。',
} satisfies typeof english;
