import type english from '../../../en/console/keys/signins';

export default {
  title: '承認待ちのサインイン',
  description: '管理者によるリセット、アカウント連携、プロバイダーの変更の後は、オフィサーまたは本人のデバイスが承認するまで、そのサインインに鍵は渡されません。',
  empty: '承認待ちのサインインはありません',
  account: 'アカウント',
  cause: '理由',
  since: '待機開始',
  'cause.password_reset': 'パスワードのリセット',
  'cause.factor_reset': '2 段階認証のリセット',
  'cause.link': 'ID プロバイダーとの連携',
  'cause.provider': 'ID プロバイダーの変更',
  'cause.bot_key': 'ボットの鍵の変更',
  'cause.client_secret': 'クライアントシークレットの変更',
  code: '承認コード',
  confirm: '承認',
  confirmTitle: '{address} のサインインを承認しますか？',
  confirmMessage: '承認すると、このユーザーのすべてのメッセージを読めるようになります。コードは管理者からではなく、対面または通話で本人から直接聞いてください。',
  confirmChange: 'プロバイダーの変更を承認',
  changeMessage: 'プロバイダーのすべてのユーザーに適用されるため、独立した 2 人のオフィサーの承認が必要です。プロバイダーのページで、設定とコードをご自身で確認してください。クライアントシークレットのコードもここで承認できます。',
  confirmed: '承認しました',
  requested: 'もう 1 人のオフィサーが同じコードを承認する必要があります',
} satisfies typeof english;
