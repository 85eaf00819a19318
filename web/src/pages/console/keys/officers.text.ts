import { defineText } from '../i18n';

export const t = defineText({
  title: ['Officers', 'オフィサー'],
  description: ['Decisions that expose or destroy keys need two independent officers, each with a personal credential.', '鍵の開示や破棄には、個別の認証情報を持つ、独立した 2 人のオフィサーの承認が必要です。'],
  empty: ['No officers', 'オフィサーはいません'],
  firstTitle: ['Appoint the first two officers on the command line', '最初の 2 人はコマンドラインで任命します'],
  firstMessage: ['Run this once for each of them on the machine of the key service. An account alone must not be able to gain access to keys.', '鍵管理サービスのマシンで、1 人につき 1 回実行してください。アカウントだけで鍵にアクセスできないようにするための制限です。'],
  appointedBy: ['Appointed by', '任命者'],
  appointed: ['Appointed', '任命日時'],
  commandLine: ['Operator of the key service', '鍵管理サービスの運用者'],
  appoint: ['Appoint officer', 'オフィサーを任命'],
  appointMessage: ['The new officer cannot be the second approver of your requests. Enter your own credential below.', '任命されたオフィサーは、任命者の申請を承認できません。下の欄には任命者の認証情報を入力してください。'],
  nameHelp: ['Letters, digits, dots, hyphens and underscores. A name is never reused.', '英数字、ピリオド、ハイフン、アンダースコアを使用できます。同じ名前は再利用できません。'],
  credentialOf: ['Credential of {name}', '{name} の認証情報'],
  handOver: ['Give it to the new officer, and keep no copy.', '新しいオフィサーに渡し、控えは残さないでください。'],
  remove: ['Remove', '解任'],
  removeTitle: ['Remove {name}?', '{name} を解任しますか？'],
  removeMessage: ['The credential stops working, and its pending service requests are cancelled. If no two independent officers remain, nothing can be approved for 30 days.', '認証情報は無効になり、承認待ちのサービス申請は取り消されます。独立したオフィサーが 2 人残らない場合、30 日間は何も承認できません。'],
});
