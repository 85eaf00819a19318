import { defineText } from '../i18n';

export const t = defineText({
  title: ['Waiting sign-ins', '承認待ちのサインイン'],
  description: ['After an administrator’s reset, link or provider change, a sign-in gets no keys until an officer or one of the user’s devices confirms it.', '管理者によるリセット、アカウント連携、プロバイダーの変更の後は、オフィサーまたは本人のデバイスが承認するまで、そのサインインに鍵は渡されません。'],
  empty: ['No sign-in is waiting', '承認待ちのサインインはありません'],
  account: ['Account', 'アカウント'],
  cause: ['Cause', '理由'],
  since: ['Waiting since', '待機開始'],
  'cause.password_reset': ['Password reset', 'パスワードのリセット'],
  'cause.factor_reset': ['Reset of second factors', '2 段階認証のリセット'],
  'cause.link': ['Link to an identity provider', 'ID プロバイダーとの連携'],
  'cause.provider': ['Change of an identity provider', 'ID プロバイダーの変更'],
  'cause.bot_key': ['New key of a bot', 'ボットの鍵の変更'],
  'cause.client_secret': ['New client secret', 'クライアントシークレットの変更'],
  code: ['Confirmation code', '承認コード'],
  confirm: ['Confirm', '承認'],
  confirmTitle: ['Confirm a sign-in of {address}?', '{address} のサインインを承認しますか？'],
  confirmMessage: ['The sign-in can then read all of this user’s messages. Take the code only from the user, in person or on a call, and never from an administrator.', '承認すると、このユーザーのすべてのメッセージを読めるようになります。コードは管理者からではなく、対面または通話で本人から直接聞いてください。'],
  confirmChange: ['Confirm a provider change', 'プロバイダーの変更を承認'],
  changeMessage: ['This applies to all users of the provider, so two independent officers must confirm. Review its settings and take the code from its page yourself. The code of a client secret works here too.', 'プロバイダーのすべてのユーザーに適用されるため、独立した 2 人のオフィサーの承認が必要です。プロバイダーのページで、設定とコードをご自身で確認してください。クライアントシークレットのコードもここで承認できます。'],
  confirmed: ['Confirmed', '承認しました'],
  requested: ['A second officer must confirm the same code', 'もう 1 人のオフィサーが同じコードを承認する必要があります'],
});
