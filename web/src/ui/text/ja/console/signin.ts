import type english from '../../en/console/signin';

export default {
  needsFactor: '2 段階認証を設定してください',
  'refused.second_factor_required': 'このアドレスでコンソールを使うには 2 段階認証が必要です。アカウントページで設定してから、もう一度開いてください。',
  'refused.role_required': 'このアカウントには管理用のロールがありません。',
  accountPage: 'アカウントページを開く',
  useAccount: 'アカウントでサインイン',
  useToken: '管理トークンを使う',
  token: '管理トークン',
  tokenHelp: '名前付きトークン、またはデータディレクトリにある admin/token の内容を入力します。トークンではアカウントや鍵は操作できません。',
  'ended.unmanaged': '組織が管理するデバイスでのみ利用できるため、サインアウトしました。',
  'ended.idle': '一定時間操作がなかったため、サインアウトしました。',
  'ended.wiped': '管理者により、このブラウザーに保存されていたデータが消去されました。',
  'ended.revoked': 'セッションの有効期限が切れたか、無効化されました。',

  welcome: 'Sotto へようこそ',
  welcomeText: '{domain} の最初の管理者を作成します。続いてセットアップガイドが表示されます。',
  localDomain: 'identity.domain が「localhost」のままです。後から変更できないため、本番環境ではアカウントを作成する前に設定してください。',
  claimHelp: 'サーバーで「sotto ctl organisations list」を実行すると確認できます。',
  createAdministrator: '管理者を作成',

  profile: '自分のサインイン設定',
  profileText: 'パスキーは、追加したときのホスト名でのみ使えます。',
} satisfies typeof english;
